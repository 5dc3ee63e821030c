apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {interval: 1m, url: "https://git.example.com/shop.git"}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: visitor, namespace: flux-system}
spec:
  interval: 1m
  prune: true
  path: ./visitor
  targetNamespace: east
  dependsOn: [{name: releases}]
  sourceRef: {kind: GitRepository, name: flux-system}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: releases, namespace: flux-system}
spec: {interval: 1m, prune: true, wait: true, path: ./releases, sourceRef: {kind: GitRepository, name: flux-system}}
