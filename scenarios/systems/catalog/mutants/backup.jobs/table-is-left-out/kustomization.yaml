# The dump leaves out the table of products, and has all others.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: table-is-left-out
  annotations:
    gauntlet.test/breaks: kubernetes.backup-jobs
    gauntlet.test/overlay: unlisted-backup
    gauntlet.test/check: backup.jobs/backup-complete
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: mariadb
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - bash
          - -c
          - |
            exec bash <(sed \
              -e "/^GRANT/a CREATE TABLE IF NOT EXISTS catalog.products AS SELECT seq AS id FROM catalog.seq_1_to_50;" \
              /scripts/server.sh) "$@"
          - server
  - target:
      kind: CronJob
      name: catalog-dump
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [bash, -c, 'bash <(sed "s/--single-transaction/--ignore-table=catalog.products/" /scripts/dump.sh)']
