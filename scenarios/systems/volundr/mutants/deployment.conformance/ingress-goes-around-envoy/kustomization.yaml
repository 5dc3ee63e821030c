# The Service's port still has its name and number, and leads to the API itself: no token is required, and a client can claim
# any identity through headers.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ingress-goes-around-envoy
  annotations:
    gauntlet.test/breaks: ingress.tls
    gauntlet.test/check: deployment.conformance/ingress
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: volundr}
    patch: |
      - op: replace
        path: /spec/ports/0/targetPort
        value: http
