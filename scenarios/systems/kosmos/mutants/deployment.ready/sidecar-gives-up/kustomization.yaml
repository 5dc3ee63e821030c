# Hermes has a log-shipping sidecar that exits after 20 seconds without a receiver: the pod becomes ready, and restarts forever.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sidecar-gives-up
  annotations:
    gauntlet.test/check: deployment.ready/stays-ready
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: hermes
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value: {name: logs, image: "busybox:1.36", command: [sh, -c, "sleep 20; echo 'no receiver' >&2; exit 1"]}
