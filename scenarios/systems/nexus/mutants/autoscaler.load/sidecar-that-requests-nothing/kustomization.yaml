# An added container has no CPU request, so the pod's CPU utilization cannot be computed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sidecar-that-requests-nothing
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: autoscaler.load/scales-out
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Deployment
      name: nexus-runtime
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: log-shipper
          image: busybox
          command: [sleep, infinity]
