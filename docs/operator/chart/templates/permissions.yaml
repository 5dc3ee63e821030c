apiVersion: v1
kind: ServiceAccount
metadata:
  name: board-operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: board-operator
rules:
  - {apiGroups: [example.com], resources: [boards], verbs: [get, list, watch, patch]}
  - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list, watch]}
  - {apiGroups: [""], resources: [namespaces], verbs: [list, watch]}
  - {apiGroups: ["", apps, policy], resources: [events, services, statefulsets, poddisruptionbudgets], verbs: [create, patch]}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: board-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: board-operator}
subjects: [{kind: ServiceAccount, name: board-operator, namespace: {{ .Release.Namespace }}}]
