# Sticky sessions are asked for by an annotation that the ingress controller does not know.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: affinity-of-another-controller
  annotations:
    gauntlet.test/breaks: events.sticky
    gauntlet.test/check: deployment.conformance/ingress
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Ingress, name: volundr}
    patch: |
      - op: move
        from: /metadata/annotations/nginx.ingress.kubernetes.io~1affinity
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1session-affinity
