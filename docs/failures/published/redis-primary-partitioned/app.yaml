apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  redis.conf: |
    protected-mode no
    dir /data
    appendonly yes
    cluster-enabled yes
    cluster-node-timeout 5000
    repl-diskless-sync-delay 0
  # Forms a cluster of three primaries with one replica each, unless it exists.
  init.sh: |
    set -eu
    addresses=""
    for number in 0 1 2 3 4 5; do
      until answer=$(timeout 3 redis-cli -h "redis-$number.redis" CONFIG GET cluster-announce-ip); do sleep 1; done
      addresses="$addresses $(echo "$answer" | tail -n 1)"
    done
    on_each() { for address in $addresses; do redis-cli -h "$address" "$@"; done; }
    if on_each CLUSTER INFO | grep '^cluster_slots_assigned:0'; then
      # A handshake is given up after the node timeout, and redis-cli does not repeat it.
      on_each CONFIG SET cluster-node-timeout 60000
      redis-cli --cluster create $(printf '%s:6379 ' $addresses) --cluster-replicas 1 --cluster-yes
      on_each CONFIG SET cluster-node-timeout 5000
    fi
    while on_each CLUSTER INFO | grep '^cluster_state:fail'; do sleep 1; done
---
apiVersion: v1
kind: Service
metadata: {name: redis}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: redis}
  ports: [{name: redis, port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  serviceName: redis
  replicas: 6
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, /config/redis.conf, --cluster-announce-ip, $(POD_IP)]
          env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          ports: [{name: redis, containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: redis}, periodSeconds: 1, timeoutSeconds: 3}
          volumeMounts: [{name: config, mountPath: /config}, {name: data, mountPath: /data}]
      volumes: [{name: config, configMap: {name: redis}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: init}
spec:
  template:
    metadata: {labels: {app: init}}
    spec:
      restartPolicy: OnFailure
      containers:
        - name: init
          image: redis:7
          command: [sh, /config/init.sh]
          volumeMounts: [{name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: redis}}]
