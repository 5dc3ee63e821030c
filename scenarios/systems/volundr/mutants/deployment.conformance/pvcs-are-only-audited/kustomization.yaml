# Mounting another session's files is audited, but not blocked.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pvcs-are-only-audited
  annotations:
    gauntlet.test/breaks: pvcs.isolated
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ClusterPolicy
      name: volundr-claims
    patch: |
      - op: replace
        path: /spec/rules/0/validate/failureAction
        value: Audit
