# The scripts discard the errors of redis-cli: the init job logs the node that it waits for, and not that its name is unknown.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-hides-why-it-waits
  annotations:
    gauntlet.test/breaks: troubleshooting.init-address
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ConfigMap, name: cordum-redis-config}
    patch: |
      - op: replace
        path: /data/cli.sh
        value: |
          export REDISCLI_AUTH="$REDIS_PASSWORD"
          cli() {
            redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@"
          }
          # Asks once, and gives up after two seconds.
          ask() {
            timeout 2 redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt \
              --key /etc/redis/tls/tls.key "$@" 2>/dev/null
          }
