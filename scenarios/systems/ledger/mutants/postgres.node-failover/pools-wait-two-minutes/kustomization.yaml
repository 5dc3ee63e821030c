# A pool that cannot reach the primary retries only after two minutes, even after a failover.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: failover
    gauntlet.test/check: postgres.node-failover/served-again
resources:
  - ../../../deploy
patches:
  - target:
      kind: ConfigMap
      name: pgbouncer
    patch: |
      - op: replace
        path: /data/pgbouncer.ini
        value: |
          [databases]
          * = host=postgres-primary port=5432

          [pgbouncer]
          listen_addr = 0.0.0.0
          listen_port = 5432
          auth_type = scram-sha-256
          auth_file = /etc/pgbouncer-users/userlist.txt
          pool_mode = transaction
          default_pool_size = 10
          max_client_conn = 200
          ignore_startup_parameters = extra_float_digits
          server_connect_timeout = 120
          server_login_retry = 120
          unix_socket_dir =
