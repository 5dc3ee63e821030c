# In staging, the workers have no JWT_SECRET.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: staging-lacks-the-jwt-secret
  annotations:
    gauntlet.test/breaks: secrets
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: staging
resources:
  - ../../../deploy/staging
patches:
  - target:
      kind: Deployment
      name: staging-gorax-worker
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/env/1
