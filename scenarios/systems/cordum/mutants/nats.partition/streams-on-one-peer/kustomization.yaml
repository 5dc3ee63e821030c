# Services create streams with one replica: a peer on the minority side keeps acknowledging alone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: streams-on-one-peer
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: nats.partition/stream-replicas
resources:
  - ../../../deploy/k8s/production
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-safety-kernel, namespace: cordum}
      spec: {template: {spec: {containers: [{name: safety-kernel, env: [{name: NATS_JS_REPLICAS, value: "1"}]}]}}}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-scheduler, namespace: cordum}
      spec: {template: {spec: {containers: [{name: scheduler, env: [{name: NATS_JS_REPLICAS, value: "1"}]}]}}}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-api-gateway, namespace: cordum}
      spec: {template: {spec: {containers: [{name: api-gateway, env: [{name: NATS_JS_REPLICAS, value: "1"}]}]}}}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-workflow-engine, namespace: cordum}
      spec: {template: {spec: {containers: [{name: workflow-engine, env: [{name: NATS_JS_REPLICAS, value: "1"}]}]}}}
