# Zeus asks for the password by the name that the variable has, not by that of the Secret's key.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: key-that-the-secret-lacks
  annotations:
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: zeus-orchestrator
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/1/valueFrom/secretKeyRef/key
        value: POSTGRES_PASSWORD
