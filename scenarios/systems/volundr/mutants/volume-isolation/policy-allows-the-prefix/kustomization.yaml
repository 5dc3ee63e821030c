# The policy compares a PVC with every session's name instead of the pod's own, so it refuses nothing. Needs the Kyverno CLI.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: policy-allows-the-prefix
  annotations:
    gauntlet.test/breaks: pvcs.isolated
    gauntlet.test/check: volume-isolation/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ClusterPolicy, name: volundr-claims}
    patch: |
      - op: replace
        path: /spec/rules/0/validate/foreach/0/deny/conditions/all/1/value/0
        value: session-*
