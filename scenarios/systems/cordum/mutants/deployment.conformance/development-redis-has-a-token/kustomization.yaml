# The pod of the development Redis asks for a token, which overrides the setting of its ServiceAccount.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-redis-has-a-token
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: deployment.conformance/security
    gauntlet.test/overlay: base
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../deploy/k8s/base.yaml
patches:
  - target: {kind: Deployment, name: redis}
    patch: |
      - op: replace
        path: /spec/template/spec/automountServiceAccountToken
        value: true
