# The controller ends without publishing an address.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../deploy]
patches:
  - target: {kind: Job, name: controller}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/command, value: [sh, -c, exit]}
