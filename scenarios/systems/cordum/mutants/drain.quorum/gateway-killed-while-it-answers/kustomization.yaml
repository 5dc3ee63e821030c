# The gateway needs 20 s to shut down and has a grace period of 1 s: it is killed mid-request, and clients never learn the
# outcome.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: redis.quorum
    gauntlet.test/check: drain.quorum/requests-not-interrupted
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/template/spec/terminationGracePeriodSeconds
        value: 1
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: DRAIN_MS, value: "20000"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: ANSWER_DELAY_MS, value: "300"}
