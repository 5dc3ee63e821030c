# A default of the chart was changed for a trial and stayed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: chart-lets-users-log-in
  annotations:
    gauntlet.test/breaks: helm.values
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: helm
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../rendered/helm.yaml
patches:
  - target:
      kind: Deployment
      name: cordum-api-gateway
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/7/value
        value: "true"
