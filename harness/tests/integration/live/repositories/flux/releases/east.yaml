apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: east, namespace: flux-system}
spec:
  interval: 1m
  releaseName: page
  targetNamespace: east
  storageNamespace: east
  install: {createNamespace: true}
  chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system}}}
  values: {text: sunrise}
