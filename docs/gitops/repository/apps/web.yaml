apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: web
  namespace: argocd
spec:
  project: default
  source:
    repoURL: git://git.argocd.svc/shop.git
    targetRevision: HEAD
    path: web
    kustomize:
      namePrefix: live-
      images: ["web=busybox:1.36"]
      replicas: [{name: web, count: 2}]
      commonLabels: {stage: live}
      commonAnnotations: {example.com/team: storefront}
      patches:
        - target: {kind: Deployment, name: web}
          patch: |
            - {op: add, path: /spec/revisionHistoryLimit, value: 3}
  destination: {name: in-cluster, namespace: shop}
  syncPolicy:
    automated: {}
    syncOptions: [CreateNamespace=true]
