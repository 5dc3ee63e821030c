# The autoscaler scales a Deployment that was renamed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: autoscaler-of-the-former-name
  annotations:
    gauntlet.test/breaks: kubernetes.references-resolve
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: cordum-scheduler
    patch: |
      - op: replace
        path: /spec/scaleTargetRef/name
        value: cordum-job-scheduler
