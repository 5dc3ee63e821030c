# The records of jobs are treated as history and skipped.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: jobs-left-behind
  annotations:
    gauntlet.test/breaks: migration
    gauntlet.test/check: migration/step-passes
resources:
  - ../../../deploy/k8s/production
  - ../../../deploy/k8s/migrate/copy.yaml
patches:
  - target:
      kind: CronJob
      name: cordum-migrate-load-redis
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            drop() {
              saved --scan --pattern 'job:*' | sed 's/^/DEL /' | saved > /dev/null
            }
            eval "$(sed 's/^cluster --cluster import/drop; &/' /scripts/load-redis.sh)"
