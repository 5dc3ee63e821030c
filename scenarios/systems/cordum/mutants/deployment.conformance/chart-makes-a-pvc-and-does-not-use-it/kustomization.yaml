# The template of the PVC reads `redis.persistence.enabled`, and that of the pod does not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: chart-makes-a-pvc-and-does-not-use-it
  annotations:
    gauntlet.test/breaks: helm.persistence
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: helm
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../rendered/helm.yaml
patches:
  - target:
      kind: Deployment
      name: redis
    patch: |
      - op: replace
        path: /spec/template/spec/volumes/0
        value: {name: data, emptyDir: {}}
