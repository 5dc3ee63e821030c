# A controller that sets no owners. In a namespace of its own it runs a pod to completion, and keeps a pod with a
# fixed name and two with generated names. Once Gauntlet's clients run and its load balancer answers,
# it adds a Deployment in another namespace.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: flags.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Flag, plural: flags}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
{apiVersion: example.com/v1, kind: Flag, metadata: {name: verbose}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: keeper}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: keeper}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: keeper, namespace: default}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: keeper}
data:
  keep.sh: |
    cd /var/run/secrets/kubernetes.io/serviceaccount
    api() {
      url="https://$KUBERNETES_SERVICE_HOST/$1"
      shift
      curl -sf --cacert ca.crt -H "Authorization: Bearer $(cat token)" "$@" "$url"
    }
    create() { api "$1" -H 'Content-Type: application/yaml' --data-binary "$2" >/dev/null; }
    # pod APP NAME POLICY COMMAND
    pod() {
      create $team/pods "{metadata: {$2, labels: {app: $1}}, spec: {restartPolicy: $3,
        terminationGracePeriodSeconds: 3, containers: [{name: main, image: 'busybox:1.36', command: [$4]}]}}"
    }
    count() { api "api/v1/pods?labelSelector=$1" | grep -c '"dnsPolicy"'; }
    add_report() {
      address=$(api $team/services/web | sed -n 's/.*"ip": "\(.*\)".*/\1/p')
      curl -s -m 5 -o /dev/null "http://$address:8080/" || return
      create api/v1/namespaces '{metadata: {name: late}}'
      create api/v1/namespaces/late/secrets "{metadata: {name: key}, stringData: {KEY: made-up-$((6 * 7))-value}}"
      create apis/apps/v1/namespaces/late/deployments '{metadata: {name: report}, spec: {
        selector: {matchLabels: {app: report}}, template: {metadata: {labels: {app: report}}, spec: {
        terminationGracePeriodSeconds: 1, containers: [{name: main, image: "busybox:1.36",
        envFrom: [{secretRef: {name: key}}], command: [sh, -c, "echo using $KEY; sleep 9999"]}]}}}}'
    }
    team=api/v1/namespaces/team
    create api/v1/namespaces '{metadata: {name: team}}' && is_first=yes
    create $team/services '{metadata: {name: web},
      spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 8080}]}}'
    until api $team/serviceaccounts/default >/dev/null; do sleep 1; done
    [ "$is_first" ] && pod seed 'name: seed' Never "sleep, '8'"
    while true; do
      pod cache 'name: cache' Always "sleep, '3600'"
      [ "$(count app=web)" -lt 2 ] && pod web 'generateName: web-' Always "httpd, -f, -p, '8080'"
      [ "$is_first" ] && [ "$(count gauntlet.test/agent=client)" -gt 0 ] && add_report && is_first=
      sleep 1
    done
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: keeper}
spec:
  selector: {matchLabels: {app: keeper}}
  template:
    metadata: {labels: {app: keeper}}
    spec:
      serviceAccountName: keeper
      terminationGracePeriodSeconds: 1
      # Packaged programs are installed only for the images that manifests name.
      initContainers: [{name: busybox, image: "busybox:1.36", command: ["true"]}]
      containers:
        - name: keeper
          image: debian:12
          command: [sh, /keeper/keep.sh]
          volumeMounts: [{name: script, mountPath: /keeper}]
      volumes: [{name: script, configMap: {name: keeper}}]
