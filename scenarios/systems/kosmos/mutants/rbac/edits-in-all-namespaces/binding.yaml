apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: repair
subjects:
  - {kind: ServiceAccount, name: kosmos-agent, namespace: kosmos-core}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
