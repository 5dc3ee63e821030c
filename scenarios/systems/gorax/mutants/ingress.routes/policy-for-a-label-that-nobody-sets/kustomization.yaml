# The policy lets in the ingress controller by a label of its namespace that Kubernetes does not set.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: policy-for-a-label-that-nobody-sets
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/routes-answer
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: NetworkPolicy
      name: gorax-api-policy
    patch: |
      - op: replace
        path: /spec/ingress/0/from
        value: [{namespaceSelector: {matchLabels: {name: ingress-nginx}}}]
