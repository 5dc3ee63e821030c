# The restore creates every stream with a single replica: the data is complete until the next server is lost.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: restored-without-replicas
  annotations:
    gauntlet.test/breaks: nats.backup
    gauntlet.test/check: backup.nats/data-restored
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-nats-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed 's/nats stream restore/& --replicas 1/' /scripts/nats-restore.sh)"
