apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../printed
  - budget.yaml
components:
  - ../corrections
patches:
  # 5: Traefik follows cross-namespace routes only if that is enabled.
  - target: {kind: Deployment, name: traefik}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --providers.kubernetescrd.allowcrossnamespace=true
