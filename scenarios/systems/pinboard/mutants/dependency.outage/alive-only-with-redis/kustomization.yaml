# The liveness probe of the web server asks for a page that needs Redis.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-only-with-redis
  annotations:
    gauntlet.test/breaks: kubernetes.survives-dependency-outage
    gauntlet.test/check: dependency.outage/caller-not-restarted
resources:
  - ../../../notes
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/path
        value: /cgi-bin/all
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe/initialDelaySeconds
        value: 10
