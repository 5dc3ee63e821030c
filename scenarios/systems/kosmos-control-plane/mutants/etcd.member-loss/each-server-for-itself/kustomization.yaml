# No server knows of the others: each takes writes, and none has those of another one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: members
    gauntlet.test/check: etcd.member-loss/members-agree
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: etcd
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command/7
        value: --initial-cluster=$(POD_NAME)=http://$(POD_NAME).etcd:2380
