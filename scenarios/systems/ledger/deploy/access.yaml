# These passwords are not sensitive: they protect only test data.
apiVersion: v1
kind: Secret
metadata:
  name: postgres
stringData:
  superuser: only-for-tests
  replication: only-for-tests-too
  # As PgBouncer reads it.
  userlist.txt: |
    "postgres" "only-for-tests"
---
# A pod label marks the primary.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: postgres
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: postgres
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: postgres
subjects:
  - kind: ServiceAccount
    name: postgres
    namespace: ledger
