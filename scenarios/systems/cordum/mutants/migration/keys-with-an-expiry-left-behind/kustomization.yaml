# Keys with a TTL are treated as cache entries and skipped.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: keys-with-an-expiry-left-behind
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
              saved --scan | while read -r key; do [ "$(saved TTL "$key")" -lt 0 ] || saved DEL "$key"; done > /dev/null
            }
            eval "$(sed 's/^cluster --cluster import/drop; &/' /scripts/load-redis.sh)"
