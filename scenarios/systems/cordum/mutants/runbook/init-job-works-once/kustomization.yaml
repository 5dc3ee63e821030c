# The init job does not check whether the cluster exists: re-run as the guide describes, it fails on non-empty nodes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-works-once
  annotations:
    gauntlet.test/breaks: redis.init
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Job, name: cordum-redis-cluster-init}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            eval "$(sed 's/cluster_slots_assigned:16384/never/' /etc/redis/conf/init.sh)"
