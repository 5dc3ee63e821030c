# The lease of a lost primary runs for longer than clients may wait.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: failover
    gauntlet.test/check: postgres.failover/replica-takeover
resources:
  - ../../../deploy
patches:
  - target:
      kind: ConfigMap
      name: patroni
    patch: |
      - op: replace
        path: /data/patroni.yml
        value: |
          scope: ledger
          etcd3:
            hosts: [etcd-0.etcd:2379, etcd-1.etcd:2379, etcd-2.etcd:2379]
          restapi:
            listen: 0.0.0.0:8008
          bootstrap:
            dcs:
              # The primary's lease. Without it another one takes over.
              ttl: 100
              loop_wait: 5
              retry_timeout: 5
              # What is confirmed is on a replica, too.
              synchronous_mode: true
              postgresql:
                use_pg_rewind: true
                parameters:
                  max_connections: 100
                  shared_buffers: 32MB
            initdb:
              - encoding: UTF8
              - locale: C.UTF-8
              - data-checksums
            pg_hba:
              - local all all trust
              - host all all all scram-sha-256
              - host replication all all scram-sha-256
          postgresql:
            listen: 0.0.0.0:5432
            data_dir: /home/postgres/pgdata/data
            pgpass: /tmp/pgpass
            authentication:
              superuser: {username: postgres}
              replication: {username: standby}
            callbacks:
              on_start: python3 /etc/patroni/role.py
              on_role_change: python3 /etc/patroni/role.py
