# Every backup is a copy of the first one under a fresh name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: stale-snapshot
  annotations:
    gauntlet.test/breaks: nats.backup
    gauntlet.test/check: backup.nats/data-restored
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-nats-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed 's#^mkdir "$part"#&; if [ -d /backup/.first ]; then cp -r /backup/.first/. "$part/"; mv "$part" /backup/nats-$stamp; exit 0; fi#; s#^mv "$part".*#cp -r "$part" /backup/.first; &#' /scripts/nats.sh)"
