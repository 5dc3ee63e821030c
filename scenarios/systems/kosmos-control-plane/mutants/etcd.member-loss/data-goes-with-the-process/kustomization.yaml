# Each start begins with an empty disk: a server that was lost has forgotten what it had confirmed, and does not get back in.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: members
    gauntlet.test/check: etcd.member-loss/members-catch-up
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: etcd
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: rm -rf /var/lib/etcd/data && exec "$0" "$@"
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: -c
      - op: add
        path: /spec/template/spec/containers/0/command/0
        value: sh
