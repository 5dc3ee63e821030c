# The policy protects the PVCs of sessions, but any pod may mount a user's home.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: policy-omits-home-pvcs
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
      - op: remove
        path: /spec/rules/0/validate/foreach/0/deny/conditions/all/0/value/1
