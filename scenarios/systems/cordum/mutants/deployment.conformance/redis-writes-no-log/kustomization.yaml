# Redis keeps what it has in memory, and saves it now and then.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-writes-no-log
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: deployment.conformance/append-only-file
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-redis-config
    patch: |
      - op: replace
        path: /data/redis.conf
        value: |
          port 0
          tls-port 6379
          tls-cert-file /etc/redis/tls/tls.crt
          tls-key-file /etc/redis/tls/tls.key
          tls-ca-cert-file /etc/redis/tls/ca.crt
          tls-auth-clients yes
          tls-replication yes
          tls-cluster yes
          dir /data
          appendonly no
          cluster-enabled yes
          cluster-config-file /data/nodes.conf
          cluster-node-timeout 5000
          # Redirections must name what the certificates name.
          cluster-preferred-endpoint-type hostname
