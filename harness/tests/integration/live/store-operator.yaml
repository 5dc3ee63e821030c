# An operator of a few lines. For the Backend `shop` it keeps three NATS servers as single pods, behind a policy that
# admits only themselves, and a Redis as a StatefulSet. No manifest shows them as workloads.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backends.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Backend, plural: backends}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
{apiVersion: example.com/v1, kind: Backend, metadata: {name: shop}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: operator}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: operator}
rules:
  - apiGroups: ["", apps, networking.k8s.io, example.com]
    resources: [pods, services, persistentvolumeclaims, statefulsets, networkpolicies, backends]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator}
subjects: [{kind: ServiceAccount, name: operator}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: operator}
data:
  operate.sh: |
    account=/var/run/secrets/kubernetes.io/serviceaccount
    api() {
      url="https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT/$1/namespaces/default/$2"
      shift 2
      curl -sf --cacert $account/ca.crt -H "Authorization: Bearer $(cat $account/token)" "$@" "$url"
    }
    # keep API RESOURCE NAME SPEC
    keep() {
      api "$1" "$2/$3" >/dev/null || api "$1" "$2" -H 'Content-Type: application/yaml' --data-binary "
        metadata: {name: $3, labels: {app: ${3%-*}, instance: $3}, ownerReferences: [$owner]}
        spec: {$4}" >/dev/null || echo "cannot create $2/$3"
    }
    until uid=$(api apis/example.com/v1 backends/shop | grep -oE '[0-9a-f]{8}(-[0-9a-f]+){4}'); do sleep 1; done
    owner="{apiVersion: example.com/v1, kind: Backend, name: shop, uid: $uid, controller: true}"
    claim='accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}'
    mounts='volumeMounts: [{name: data, mountPath: /claim}]'
    bus='podSelector: {matchLabels: {app: bus}}'
    keep apis/networking.k8s.io/v1 networkpolicies bus "$bus, ingress: [{from: [{$bus}]}]"
    keep api/v1 services bus 'clusterIP: None, publishNotReadyAddresses: true, selector: {app: bus}'
    keep api/v1 services carts 'selector: {app: carts}, ports: [{port: 6379}]'
    keep apis/apps/v1 statefulsets carts "selector: {matchLabels: {app: carts}}, serviceName: carts,
          volumeClaimTemplates: [{metadata: {name: data}, spec: {$claim}}],
          template: {metadata: {labels: {app: carts}}, spec: {containers: [{name: server, image: 'redis:7', $mounts,
          args: [--protected-mode, 'no', --appendonly, 'yes', --dir, /claim],
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}}]}}"
    for pod in bus-1 bus-2 bus-3; do keep api/v1 persistentvolumeclaims $pod "$claim"; done
    while true; do
      for pod in bus-1 bus-2 bus-3; do
        keep api/v1 pods $pod "hostname: $pod, subdomain: bus,
          volumes: [{name: data, persistentVolumeClaim: {claimName: $pod}}],
          containers: [{name: server, image: 'nats:2.12', $mounts, ports: [{containerPort: 4222}],
          args: [-js, -sd, /claim, -m, '8222', -n, $pod, --cluster_name, bus, --cluster, 'nats://0.0.0.0:6222',
          --routes, 'nats://bus-1.bus:6222,nats://bus-2.bus:6222,nats://bus-3.bus:6222'],
          readinessProbe: {httpGet: {path: /healthz, port: 8222}, periodSeconds: 1, failureThreshold: 90}}]"
      done
      sleep 2
    done
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      serviceAccountName: operator
      terminationGracePeriodSeconds: 1
      # Packaged programs are installed only for the images that manifests name.
      initContainers:
        - {name: nats, image: "nats:2.12", args: [--version]}
        - {name: redis, image: "redis:7", args: [--version]}
      containers:
        - name: operator
          image: debian:12
          command: [sh, /operator/operate.sh]
          volumeMounts: [{name: script, mountPath: /operator}]
      volumes: [{name: script, configMap: {name: operator}}]
