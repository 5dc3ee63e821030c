# The autoscaler looks for a StatefulSet of the Deployment's name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scales-a-statefulset
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: HorizontalPodAutoscaler, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/scaleTargetRef/kind
        value: StatefulSet
