# The policy keeps sessions apart, but lets every user mount every home. Needs the Kyverno CLI.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-home-is-allowed
  annotations:
    gauntlet.test/breaks: pvcs.isolated
    gauntlet.test/check: volume-isolation/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ClusterPolicy, name: volundr-claims}
    patch: |
      - op: replace
        path: /spec/rules/0/validate/foreach/0/deny/conditions/all/1/value/1
        value: home-*
