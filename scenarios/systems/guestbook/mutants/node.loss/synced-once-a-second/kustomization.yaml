# Redis confirms entries before they are on the disk, and writes them there once a second. The last ones are gone with the node's
# power.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: synced-once-a-second
  annotations:
    gauntlet.test/breaks: entries
    gauntlet.test/check: node.loss/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: redis-leader}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/4
        value: everysec
