# The API allows one origin, but the ingress allows all.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ingress-allows-any-origin
  annotations:
    gauntlet.test/breaks: cors
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Ingress, name: volundr}
    patch: |
      - op: add
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1enable-cors
        value: "true"
