# Timeouts far above those for cross-continent clusters: a lost leader goes undetected for most of a minute.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: members
    gauntlet.test/check: etcd.member-loss/served-again
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: etcd
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command/-
        value: --heartbeat-interval=5000
      - op: add
        path: /spec/template/spec/containers/0/command/-
        value: --election-timeout=50000
