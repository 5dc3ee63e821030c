# The scheduler makes streams without copies.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: streams-of-the-scheduler-on-one-server
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-scheduler
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/4/value
        value: "1"
