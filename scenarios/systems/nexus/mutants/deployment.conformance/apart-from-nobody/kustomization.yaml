# The anti-affinity selects an application that does not exist.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: apart-from-nobody
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/0/podAffinityTerm/labelSelector/matchLabels/app
        value: nexus-runtimes
