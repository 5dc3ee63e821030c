# The scheduler has the password of Redis in its URL.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: password-in-a-url
  annotations:
    gauntlet.test/breaks: secrets
    gauntlet.test/check: deployment.conformance/secret-values
resources:
  - ../../../deploy/k8s/production
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-scheduler, namespace: cordum}
      spec:
        template:
          spec:
            containers: [{name: scheduler, env: [{name: REDIS_URL, value: "rediss://:only-for-tests@redis:6379"}]}]
