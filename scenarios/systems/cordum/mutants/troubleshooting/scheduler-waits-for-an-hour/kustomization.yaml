# The scheduler tries for an hour to reach NATS, and its liveness probe lets it: with a wrong address it hangs, and does not crash.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scheduler-waits-for-an-hour
  annotations:
    gauntlet.test/breaks: troubleshooting.scheduler
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-scheduler}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: STARTUP_DEADLINE_MS, value: "3600000"}
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe/failureThreshold
        value: 360
