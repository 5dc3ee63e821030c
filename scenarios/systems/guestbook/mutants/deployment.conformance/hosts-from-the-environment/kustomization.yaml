# Web servers read the Redis addresses from environment variables, which exist only for Services created before the pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: hosts-from-the-environment
  annotations:
    gauntlet.test/breaks: frontend
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: frontend}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/value
        value: env
