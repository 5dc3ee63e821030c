# The autoscaler is still that of the canary: it scales a Rollout by the name of Zeus, which is not there.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scales-the-rollout-of-the-canary
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: zeus-hpa
    patch: |
      - op: replace
        path: /spec/scaleTargetRef
        value: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: zeus-orchestrator}
