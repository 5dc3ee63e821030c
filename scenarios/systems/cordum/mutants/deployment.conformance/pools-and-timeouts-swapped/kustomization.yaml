# Both files of the scheduler are mounted, each from the ConfigMap of the other.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pools-and-timeouts-swapped
  annotations:
    gauntlet.test/breaks: settings
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-scheduler
    patch: |
      - op: replace
        path: /spec/template/spec/volumes/1/configMap/name
        value: cordum-timeouts
      - op: replace
        path: /spec/template/spec/volumes/2/configMap/name
        value: cordum-pools
