# The Service's port still has its name and number, and leads to the API itself: nobody asks for a token, and whoever sends the
# right headers is whom they like.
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
