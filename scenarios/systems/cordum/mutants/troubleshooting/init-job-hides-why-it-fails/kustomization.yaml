# The long output of `--cluster create` is discarded, and with it the reason why nodes are refused.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-hides-why-it-fails
  annotations:
    gauntlet.test/breaks: troubleshooting.init-partial
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Job, name: cordum-redis-cluster-init}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: [sh, -c, "sed 's|--cluster-yes|& >/dev/null 2>/dev/null|' /etc/redis/conf/init.sh | sh"]
