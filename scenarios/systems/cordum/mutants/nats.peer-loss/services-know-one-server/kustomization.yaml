# Gateway and scheduler know one of the three servers: the cluster goes on without it, they do not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: services-know-one-server
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.peer-loss/served-again
resources:
  - ../../../deploy/k8s/production
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-scheduler, namespace: cordum}
      spec: {template: {spec: {containers: [{name: scheduler, env: [{name: NATS_URL, value: "tls://cordum-nats-0.cordum-nats.cordum.svc:4222"}]}]}}}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-api-gateway, namespace: cordum}
      spec: {template: {spec: {containers: [{name: api-gateway, env: [{name: NATS_URL, value: "tls://cordum-nats-0.cordum-nats.cordum.svc:4222"}]}]}}}
