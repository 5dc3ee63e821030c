# Redis verifies a client certificate if one is presented, and accepts clients without one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-clients-may-have-certificates
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: deployment.conformance/fields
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
          tls-auth-clients optional
          tls-replication yes
          tls-cluster yes
          dir /data
          appendonly yes
          cluster-enabled yes
          cluster-config-file /data/nodes.conf
          cluster-node-timeout 5000
          # Redirections must name what the certificates name.
          cluster-preferred-endpoint-type hostname
