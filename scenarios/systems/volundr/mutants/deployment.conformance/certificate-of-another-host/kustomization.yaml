# The certificate is for a host that the ingress has no rule for: its own gets the controller's default one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: certificate-of-another-host
  annotations:
    gauntlet.test/breaks: ingress.tls
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Ingress, name: volundr}
    patch: |
      - op: replace
        path: /spec/tls/0/hosts/0
        value: www.volundr.example.com
