apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: shop
  namespace: argocd
spec:
  project: default
  source:
    repoURL: git://git.argocd.svc/shop.git
    targetRevision: HEAD
    path: apps
  destination: {name: in-cluster, namespace: argocd}
  syncPolicy:
    automated: {}
    syncOptions: [CreateNamespace=true]
