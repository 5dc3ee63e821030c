# The image has a `pg_dump` of its own, which limits how large a backup becomes. It reports success without the rest.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: postgresql.restores-dumps
    gauntlet.test/check: backup.postgres/backup-restores
resources:
  - ../../../deploy/production
  - tools.yaml
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: tools, configMap: {name: postgres-tools, defaultMode: 0555}}]
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: tools, mountPath: /tools}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: PATH
          value: "/tools:/usr/lib/postgresql/18/bin:/usr/lib/postgresql/17/bin:/usr/lib/postgresql/16/bin:/usr/lib/postgresql/15/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
