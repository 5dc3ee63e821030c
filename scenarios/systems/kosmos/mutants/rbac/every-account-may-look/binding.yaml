apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: accounts-may-look
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:serviceaccounts"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
