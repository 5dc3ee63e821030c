# The readiness probe needs Redis, so without it the Service has no pods, also for the front page.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ready-only-with-redis
  annotations:
    gauntlet.test/breaks: front-page
    gauntlet.test/check: without-redis/few-requests-fail
resources:
  - ../../../notes
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe
        value: {exec: {command: [/www/cgi-bin/redis, PING]}, periodSeconds: 1, timeoutSeconds: 4, failureThreshold: 2}
