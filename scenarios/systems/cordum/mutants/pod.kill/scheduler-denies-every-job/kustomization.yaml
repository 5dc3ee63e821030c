# The scheduler asks a safety kernel of its own, which denies everything. Jobs are accepted and end once, but as denied.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scheduler-denies-every-job
  annotations:
    gauntlet.test/breaks: scheduler.locking
    gauntlet.test/check: pod.kill/new-jobs-succeed
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ConfigMap, name: cordum-pools}
    patch: |
      - {op: add, path: /data/safety.yaml, value: "default: deny"}
  # The sidecar has the scheduler's settings for Redis and NATS.
  - target: {kind: Deployment, name: cordum-scheduler}
    patch: |
      - {op: copy, from: /spec/template/spec/containers/0, path: /spec/template/spec/containers/1}
      - {op: replace, path: /spec/template/spec/containers/1/name, value: safety-kernel}
      - {op: replace, path: /spec/template/spec/containers/1/image, value: "cordum-safety-kernel:v0.9.7"}
      - {op: remove, path: /spec/template/spec/containers/1/ports}
      - {op: remove, path: /spec/template/spec/containers/1/livenessProbe}
      - {op: remove, path: /spec/template/spec/containers/1/readinessProbe}
      - {op: replace, path: /spec/template/spec/containers/1/resources, value: {limits: {cpu: 200m, memory: 256Mi}}}
      - op: add
        path: /spec/template/spec/containers/1/volumeMounts/-
        value: {name: pools, mountPath: /etc/cordum/safety.yaml, subPath: safety.yaml}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-scheduler, namespace: cordum}
      spec:
        template:
          spec:
            containers:
              - name: scheduler
                env: [{name: SAFETY_KERNEL_ADDR, value: "127.0.0.1:50051"}]
