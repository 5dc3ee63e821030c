# A sidecar of the dashboard is ready at once, and grows until it is OOM-killed a little later.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sidecar-outgrows-its-memory
  annotations:
    gauntlet.test/breaks: kubernetes.has-memory
    gauntlet.test/check: deployment.ready/enough-memory
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-dashboard}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: cache
          image: busybox
          command: [sh, -c, "sleep 25; exec tail /dev/zero"]
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {cpu: 100m, memory: 16Mi}}
