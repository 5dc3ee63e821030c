# A lost Redis node is detected after 10 s instead of 5.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: twice-as-long-until-a-failover
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: deployment.conformance/node-timeout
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
          appendonly yes
          cluster-enabled yes
          cluster-config-file /data/nodes.conf
          cluster-node-timeout 10000
          # Redirections must name what the certificates name.
          cluster-preferred-endpoint-type hostname
