# The container declares 4000, the default in the program's code. Its image sets the port to 80.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: result-on-port-4000
  annotations:
    gauntlet.test/breaks: result
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: result}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/ports/0/containerPort
        value: 4000
