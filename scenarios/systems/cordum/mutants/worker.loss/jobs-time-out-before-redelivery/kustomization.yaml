# The leader marks the jobs of a lost scheduler as failed before NATS delivers them again. Each ends once, and none is repeated.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: jobs-time-out-before-redelivery
  annotations:
    gauntlet.test/breaks: scheduler.locking
    gauntlet.test/check: worker.loss/interrupted-runs-repeated
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ConfigMap, name: cordum-timeouts}
    patch: |
      - op: replace
        path: /data/timeouts.yaml
        value: "dispatch_timeout_seconds: 90\nrunning_timeout_seconds: 10\nreconciler_interval_seconds: 5\n"
