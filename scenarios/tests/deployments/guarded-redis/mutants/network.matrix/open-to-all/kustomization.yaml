# The rule names the port and no source, which admits every pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: open-to-all
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy
patches:
  - target: {kind: NetworkPolicy, name: redis}
    patch: |
      - {op: remove, path: /spec/ingress/0/from}
