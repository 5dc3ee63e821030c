# The rule that was to let the API in lets in every pod that belongs to an app, other sessions among them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sessions-reach-each-other
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: NetworkPolicy, name: session}
    patch: |
      - op: replace
        path: /spec/ingress/0/from/1/podSelector
        value:
          matchExpressions:
            - {key: app, operator: Exists}
      - op: add
        path: /spec/egress/0/to/-
        value:
          podSelector: {}
      - op: add
        path: /spec/egress/0/ports/-
        value: {protocol: TCP, port: broker}
