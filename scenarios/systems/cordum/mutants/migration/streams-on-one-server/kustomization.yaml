# Every stream is there with all messages, and has one copy as before.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: streams-on-one-server
  annotations:
    gauntlet.test/breaks: migration
    gauntlet.test/check: migration/step-passes
resources:
  - ../../../deploy/k8s/production
  - ../../../deploy/k8s/migrate/copy.yaml
patches:
  - target:
      kind: CronJob
      name: cordum-migrate-load-nats
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            eval "$(sed 's/ --replicas 3//' /scripts/load-nats.sh)"
