# The init job's output is discarded, which hides which node it cannot reach.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-says-nothing
  annotations:
    gauntlet.test/breaks: troubleshooting.init-connection
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Job, name: cordum-redis-cluster-init}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: [sh, -c, "exec sh /etc/redis/conf/init.sh > /dev/null 2>&1"]
