apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: west, namespace: flux-system}
spec:
  interval: 1m
  releaseName: page
  targetNamespace: west
  storageNamespace: west
  install: {createNamespace: true}
  chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system}}}
  postRenderers:
    - kustomize:
        patches:
          - target: {kind: Deployment}
            patch: "- {op: replace, path: /spec/template/spec/containers/0/env/0/value, value: sunset}"
