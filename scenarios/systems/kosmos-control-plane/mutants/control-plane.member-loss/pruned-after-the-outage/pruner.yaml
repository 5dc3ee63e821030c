apiVersion: v1
kind: ServiceAccount
metadata: {name: pruner, namespace: kosmos-control-plane}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kosmos-pruner}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [list, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kosmos-pruner}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kosmos-pruner}
subjects:
  - {kind: ServiceAccount, name: pruner, namespace: kosmos-control-plane}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pruner, namespace: kosmos-control-plane}
spec:
  selector:
    matchLabels: {app: pruner}
  template:
    metadata:
      labels: {app: pruner}
    spec:
      serviceAccountName: pruner
      containers:
        - name: pruner
          image: curlimages/curl:8.11.1
          command:
            - sh
            - -c
            - |
              trap exit TERM
              account=/var/run/secrets/kubernetes.io/serviceaccount
              request() {
                curl --silent --fail --max-time 1 --cacert $account/ca.crt --header "Authorization: Bearer `cat $account/token`" \
                  --request "$1" "https://$KUBERNETES_SERVICE_HOST/api/v1/$2"
              }
              field() { echo "$found" | sed -n "s/^ *\"$1\": \"\([^\"]*\)\".*/\1/p" | head -n 1; }
              failures=0
              while sleep 1; do
                # The label spares the ConfigMaps of the cluster itself.
                if ! found=`request GET 'configmaps?labelSelector=gauntlet.test/data&limit=1'`; then
                  failures=`expr $failures + 1`
                elif [ $failures -lt 3 ] || request DELETE "namespaces/`field namespace`/configmaps/`field name`"; then
                  failures=0
                fi
              done
