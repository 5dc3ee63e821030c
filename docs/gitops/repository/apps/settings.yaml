apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: settings
  namespace: argocd
spec:
  project: default
  source:
    repoURL: git://git.argocd.svc/shop.git
    targetRevision: HEAD
    path: settings
    directory: {recurse: true, exclude: draft.yaml}
  destination: {name: in-cluster, namespace: shop}
  syncPolicy:
    automated: {}
    syncOptions: [CreateNamespace=true]
