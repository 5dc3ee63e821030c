apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: stock
  namespace: argocd
spec:
  project: default
  source:
    repoURL: git://git.argocd.svc/shop.git
    targetRevision: HEAD
    path: charts/stock
    helm:
      releaseName: north
      valueFiles: [live.yaml]
      valuesObject: {pears: 30, plums: 30}
      parameters: [{name: plums, value: "40"}]
  destination: {name: in-cluster, namespace: stock}
  syncPolicy:
    automated: {}
    syncOptions: [CreateNamespace=true]
