# The restore blocks client writes pending a manual review, and never unblocks them. Every key is restored.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: restore-leaves-writes-blocked
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/served-again
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: CronJob, name: cordum-redis-restore}
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            set -e
            sh /scripts/redis-restore.sh
            export REDISCLI_AUTH="$REDIS_PASSWORD"
            redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \
              --cluster call cordum-redis-0.cordum-redis.cordum.svc:6379 CONFIG SET min-replicas-to-write 9
