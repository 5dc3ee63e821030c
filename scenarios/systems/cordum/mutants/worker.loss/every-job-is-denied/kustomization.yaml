# The safety policy denies what no rule allows, and no rule allows anything. No job is accepted, so that none is lost or run twice.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-job-is-denied
  annotations:
    gauntlet.test/breaks: scheduler.locking
    gauntlet.test/check: worker.loss/jobs-done
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ConfigMap, name: cordum-safety}
    patch: |
      - op: replace
        path: /data/safety.yaml
        value: "default: deny"
