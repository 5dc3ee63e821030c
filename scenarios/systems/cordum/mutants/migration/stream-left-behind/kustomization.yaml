# One of the two streams is saved. Services make the other one again, empty.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: stream-left-behind
  annotations:
    gauntlet.test/breaks: migration
    gauntlet.test/check: migration/step-passes
resources:
  - ../../../deploy/k8s/production
  - ../../../deploy/k8s/migrate/copy.yaml
patches:
  - target:
      kind: CronJob
      name: cordum-migrate-save-nats
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            eval "$(sed 's/^for stream in .streams/for stream in CORDUM_JOBS/' /scripts/save-nats.sh)"
