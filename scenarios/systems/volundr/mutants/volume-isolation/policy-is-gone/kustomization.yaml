# The policy that keeps sessions from the volumes of others was lost when the overlay was tidied up. Needs the Kyverno CLI.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: policy-is-gone
  annotations:
    gauntlet.test/breaks: pvcs.isolated
    gauntlet.test/check: volume-isolation/step-passes
resources:
  - ../../../deploy/production
patches:
  - patch: |
      $patch: delete
      apiVersion: kyverno.io/v1
      kind: ClusterPolicy
      metadata: {name: volundr-claims}
    target: {kind: ClusterPolicy, name: volundr-claims}
