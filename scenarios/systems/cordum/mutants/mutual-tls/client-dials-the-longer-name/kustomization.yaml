# The context engine names Redis with its namespace. That is the same Service, but the certificate has only the short name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: client-dials-the-longer-name
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: mutual-tls/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-context-engine, namespace: cordum}
      spec: {template: {spec: {containers: [{name: context-engine, env: [{name: REDIS_URL, value: "rediss://redis.cordum.svc:6379"}]}]}}}
