# Two selectors in one item, so that pod labels match in any namespace: a foreign pod labelled as a service reaches NATS,
# one without labels does not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: look-alikes-get-in
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: NetworkPolicy
      name: cordum-nats-ingress
    patch: |
      - op: add
        path: /spec/ingress/0/from/0/namespaceSelector
        value: {}
