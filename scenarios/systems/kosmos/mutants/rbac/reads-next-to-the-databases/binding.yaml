apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: agents-look-at-databases
  namespace: kosmos-db
subjects:
  - {kind: ServiceAccount, name: kosmos-agent, namespace: kosmos-core}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
