# Every snapshot is a copy of the first one under a fresh name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: backup
    gauntlet.test/check: backup.etcd/data-restored
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: etcd-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed 's#^etcdctl .*#[ -f /backups/.first ] || etcdctl --endpoints=http://etcd-0.etcd:2379 snapshot save /backups/.first; cp /backups/.first "$part"#' /scripts/backup.sh)"
