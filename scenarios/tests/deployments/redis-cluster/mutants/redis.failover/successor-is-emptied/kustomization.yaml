# A replica is flushed as soon as it takes over. The failover is in time, and only the client's history shows the loss.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: successor-is-emptied
  annotations:
    gauntlet.test/breaks: failover
    gauntlet.test/check: redis.failover/replicated-writes
resources:
  - ../../../replicated
patches:
  - target: {kind: StatefulSet, name: redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            redis-server /config/redis.conf --cluster-announce-ip "$POD_IP" | while read -r line; do
              echo "$line"
              case "$line" in *"Failover election won"*) redis-cli FLUSHALL ;; esac
            done
