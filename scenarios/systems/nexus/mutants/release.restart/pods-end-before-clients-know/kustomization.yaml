# The program exits immediately on SIGTERM, and there is no preStop delay: nodes go on sending connections to pods that
# have gone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pods-end-before-clients-know
  annotations:
    gauntlet.test/check: release.restart/few-requests-fail
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: DRAIN_MS, value: "0"}
