# kind applies this as the pod network. Addresses and routes come from a service of each node, which reads the API as its
# kubelet. NetworkPolicies are enforced by the engine that kind's own network plugin contains.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: pod-network}
rules:
  - apiGroups: ["", networking.k8s.io]
    resources: [nodes, namespaces, pods, networkpolicies]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: pod-network}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: pod-network}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:nodes"}
  - {kind: ServiceAccount, namespace: kube-system, name: network-policies}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: network-policies, namespace: kube-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: network-policies, namespace: kube-system}
spec:
  selector: {matchLabels: {app: network-policies}}
  template:
    metadata: {labels: {app: network-policies}}
    spec:
      hostNetwork: true
      serviceAccountName: network-policies
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      containers:
        - name: engine
          image: gauntlet.invalid/policies:packaged
          imagePullPolicy: Never
          args: [--nfqueue-id=100, --fail-open, "--metrics-bind-address=127.0.0.1:9080"]
          securityContext: {capabilities: {add: [NET_ADMIN]}}
