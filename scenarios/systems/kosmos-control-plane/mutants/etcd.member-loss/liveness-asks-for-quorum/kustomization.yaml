# The liveness probe requires a quorum: the surviving server is killed when the others fail.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: members
    gauntlet.test/check: etcd.member-loss/survivors-keep-running
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: etcd
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe
        value: {httpGet: {port: client, path: /health}, periodSeconds: 10}
