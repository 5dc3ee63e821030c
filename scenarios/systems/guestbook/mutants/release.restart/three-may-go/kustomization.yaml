# Three pods may be missing during an update. That was little when there were ten.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: three-may-go
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: frontend}
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 3, maxSurge: 0}}
