# The session drops all capabilities, as promised, and adds one again in the next line.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dropped-and-added-again
  annotations:
    gauntlet.test/breaks: security.pods
    gauntlet.test/check: security.pods/confinement
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/securityContext/capabilities/add
        value: [NET_RAW]
