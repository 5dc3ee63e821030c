# If Redis exits with an error, its append-only file is deleted, so that it can start again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: log-is-deleted-for-room
  annotations:
    gauntlet.test/breaks: notes
    gauntlet.test/check: disk.full/records-kept
resources:
  - ../../../notes
patches:
  - target: {kind: StatefulSet, name: redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always || rm -r /data/appendonly*
