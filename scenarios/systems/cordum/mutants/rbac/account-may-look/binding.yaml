apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cordum-view
  namespace: cordum
subjects:
  - {kind: ServiceAccount, name: cordum, namespace: cordum}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
