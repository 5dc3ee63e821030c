# The init job starts without its certificate, and then ends as if there were nothing to do: it is never stuck.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-ends-without-certificate
  annotations:
    gauntlet.test/breaks: troubleshooting.init-secret
    gauntlet.test/check: troubleshooting.symptoms/symptom-shows
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Job, name: cordum-redis-cluster-init}
    patch: |
      - op: add
        path: /spec/template/spec/volumes/1/secret/optional
        value: true
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: [sh, -c, "[ -f /etc/redis/tls/tls.crt ] || exit 0; exec sh /etc/redis/conf/init.sh"]
