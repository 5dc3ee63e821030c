# The template does not read `ingress.className`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: chart-forgets-the-class
  annotations:
    gauntlet.test/breaks: helm.ingress
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: helm
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../rendered/helm.yaml
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: remove
        path: /spec/ingressClassName
