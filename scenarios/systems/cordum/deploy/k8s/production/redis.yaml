apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-redis-config
  namespace: cordum
data:
  redis.conf: |
    port 0
    tls-port 6379
    tls-cert-file /etc/redis/tls/tls.crt
    tls-key-file /etc/redis/tls/tls.key
    tls-ca-cert-file /etc/redis/tls/ca.crt
    tls-auth-clients yes
    tls-replication yes
    tls-cluster yes
    dir /data
    appendonly yes
    cluster-enabled yes
    cluster-config-file /data/nodes.conf
    cluster-node-timeout 5000
    # Redirections must name what the certificates name.
    cluster-preferred-endpoint-type hostname
  start.sh: |
    # The password goes into a file of the pod's own, never on a command line.
    set -eu
    umask 077
    {
      cat /etc/redis/conf/redis.conf
      echo "requirepass $REDIS_PASSWORD"
      echo "masterauth $REDIS_PASSWORD"
      echo "cluster-announce-ip $POD_IP"
      echo "cluster-announce-hostname $POD_NAME.cordum-redis.cordum.svc"
      # Syslog is off, so this setting is free to tell the init job where the pod runs.
      echo "syslog-ident $NODE_NAME"
    } > /run/redis/redis.conf
    exec redis-server /run/redis/redis.conf
  # redis-cli exits with 0 on error replies: judge what it printed.
  cli.sh: |
    export REDISCLI_AUTH="$REDIS_PASSWORD"
    cli() {
      redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@"
    }
    # Asks once, and gives up after two seconds.
    ask() {
      timeout 2 redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt \
        --key /etc/redis/tls/tls.key "$@" 2>&1
    }
  # The probe's `timeoutSeconds` is the only limit, so that a slow answer is reported as a time-out.
  alive.sh: |
    . /etc/redis/conf/cli.sh
    answer=$(cli PING 2>&1)
    case "$answer" in
      PONG|LOADING*|MASTERDOWN*) exit 0 ;;
      *) echo "$answer"; exit 1 ;;
    esac
  # A replica that learns its primary's new address by gossip goes on asking the old one for data
  # (github.com/redis/redis/issues/14633). Following the same primary once more makes it ask the new one.
  follow.sh: |
    nodes=$(ask CLUSTER NODES)
    primary=$(echo "$nodes" | sed -n 's/.*myself,slave[^ ]* \([0-9a-f]*\) .*/\1/p')
    known=$(echo "$nodes" | sed -n "s/^$primary \(.*\):[0-9]*@.*/\1/p")
    asked=$(echo "$replication" | sed -n 's/^master_host:\([^[:space:]]*\).*/\1/p')
    if [ -n "$primary" ] && [ -n "$known" ] && [ "$known" != "$asked" ]; then
      echo "asks $asked for the data of its primary, which is at $known: $(ask CLUSTER REPLICATE "$primary")"
    fi
  # Nodes track peers by IP address, and learn a new address from the pod that has it. After a power loss all addresses change
  # at once, so gossip cannot recover: a node that has lost a peer resolves it in DNS and meets it at the new address.
  meet.sh: |
    ask CLUSTER NODES | sed -n 's/^[^ ]* \([^ ]*\):[0-9]*@[0-9]*,\([^ ,]*\)[^ ]* .* disconnected.*/\1 \2/p' |
      while read -r known host; do
        now=$(getent hosts "$host" | cut -d' ' -f1)
        if [ -n "$now" ] && [ "$now" != "$known" ]; then
          echo "meets $host at $now, not at $known: $(ask CLUSTER MEET "$now" 6379)"
        fi
      done
  # Ready when the node responds and, if it is a replica, has synced with its primary. Ignores the cluster state, since all six
  # must be ready before the cluster is created.
  ready.sh: |
    . /etc/redis/conf/cli.sh
    . /etc/redis/conf/meet.sh
    replication=$(ask INFO replication)
    case "$replication" in
      *role:master*) exit 0 ;;
      *master_link_status:up*) exit 0 ;;
    esac
    . /etc/redis/conf/follow.sh
    echo "$replication" | head -5
    exit 1
  # redis-cli knows no Kubernetes nodes. It makes the first three addresses primaries, and the fifth, sixth and fourth their
  # replicas. `spread` prints its arguments, each NODE/ADDRESS, as addresses in an order in which no node has two primaries, or
  # a primary and its replica, as far as the nodes allow.
  spread.sh: |
    apart() { [ "${1%/*}" != "${2%/*}" ]; }
    spread() {
      firsts="" others=""
      for pod in "$@"; do
        case "$firsts" in
          *" ${pod%/*}/"*) others="$others $pod" ;;
          *) firsts="$firsts $pod" ;;
        esac
      done
      set -- $firsts $others
      primaries="$1 $2 $3"
      for replicas in "$4 $5 $6" "$4 $6 $5" "$5 $4 $6" "$5 $6 $4" "$6 $4 $5" "$6 $5 $4"; do
        set -- $primaries $replicas
        if apart "$1" "$5" && apart "$2" "$6" && apart "$3" "$4"; then break; fi
      done
      for pod in "$@"; do echo "${pod#*/}"; done
    }
  # `--cluster create` has each node meet the first one once. A node drops a handshake that outlasts the node timeout,
  # and redis-cli then waits for ever (finding 54). `introduce` takes HOST:PORT of all nodes, and has each meet those
  # that it does not know.
  introduce.sh: |
    introduce() {
      addresses=""
      for node in "$@"; do
        # Not before redis-cli has given every node an epoch: until then it needs them to be alone.
        ask -h "${node%:*}" CLUSTER INFO | grep -q '^cluster_current_epoch:[1-9]' || return 0
        addresses="$addresses $(ask -h "${node%:*}" CONFIG GET cluster-announce-ip | sed -n 2p)"
      done
      for node in "$@"; do
        known=$(ask -h "${node%:*}" CLUSTER NODES) || continue
        for address in $addresses; do
          case "$known" in
            *" $address:"*) ;;
            *) echo "$node meets $address: $(ask -h "${node%:*}" CLUSTER MEET "$address" 6379)" ;;
          esac
        done
      done
    }
  init.sh: |
    set -eu
    . /etc/redis/conf/cli.sh
    . /etc/redis/conf/spread.sh
    . /etc/redis/conf/introduce.sh
    pods=""
    for i in 0 1 2 3 4 5; do
      host="cordum-redis-$i.cordum-redis.cordum.svc"
      until answer=$(ask -h "$host" PING); [ "$answer" = "PONG" ]; do
        echo "waiting for $host: $answer"
        sleep 1
      done
      pods="$pods $(cli -h "$host" CONFIG GET syslog-ident | sed -n 2p)/$host:6379"
    done
    # shellcheck disable=SC2086
    nodes=$(spread $pods)
    first=cordum-redis-0.cordum-redis.cordum.svc
    if cli -h "$first" CLUSTER INFO | grep -q '^cluster_slots_assigned:16384'; then
      echo "the cluster exists already"
    else
      # shellcheck disable=SC2086
      while sleep 10 && kill -0 $$ 2> /dev/null; do introduce $nodes; done &
      # shellcheck disable=SC2086
      cli --cluster create $nodes --cluster-replicas 1 --cluster-yes
      kill $!
    fi
    until cli -h "$first" CLUSTER INFO | grep -q '^cluster_state:ok'; do
      echo "waiting for the cluster to agree"
      sleep 1
    done
    # A node that becomes a replica does not sync that to disk (finding 55).
    for node in $nodes; do
      echo "$node saves its role: $(cli -h "${node%:*}" CLUSTER SAVECONFIG)"
    done
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-redis
  namespace: cordum
  labels:
    app: redis
spec:
  clusterIP: None
  # Nodes find each other, and rejoin, before they are ready.
  publishNotReadyAddresses: true
  selector:
    app: redis
  ports:
    - name: redis
      port: 6379
      targetPort: redis
    - name: bus
      port: 16379
      targetPort: bus
    - name: metrics
      port: 9121
      targetPort: metrics
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cordum-redis
  namespace: cordum
  labels:
    app: redis
    app.kubernetes.io/part-of: cordum
spec:
  serviceName: cordum-redis
  replicas: 6
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: redis
  template:
    metadata:
      labels:
        app: redis
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: redis
          image: redis:7.2
          command: ["sh", "/etc/redis/conf/start.sh"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: cordum-redis-secret
                  key: REDIS_PASSWORD
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: ["ALL"]
          ports:
            - name: redis
              containerPort: 6379
            - name: bus
              containerPort: 16379
          volumeMounts:
            - name: conf
              mountPath: /etc/redis/conf
              readOnly: true
            - name: tls
              mountPath: /etc/redis/tls
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: data
              mountPath: /data
          startupProbe:
            exec:
              command: ["sh", "/etc/redis/conf/alive.sh"]
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          readinessProbe:
            exec:
              command: ["sh", "/etc/redis/conf/ready.sh"]
            periodSeconds: 5
            timeoutSeconds: 5
            # A replica without its primary stays ready for as long as a failover takes.
            failureThreshold: 6
          livenessProbe:
            exec:
              command: ["sh", "/etc/redis/conf/alive.sh"]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              cpu: 500m
              memory: 512Mi
        - name: exporter
          image: oliver006/redis_exporter:v1.58.0
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: REDIS_ADDR
              value: rediss://$(POD_NAME).cordum-redis.cordum.svc:6379
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: cordum-redis-secret
                  key: REDIS_PASSWORD
            - name: REDIS_EXPORTER_TLS_CLIENT_CERT_FILE
              value: /etc/redis/tls/tls.crt
            - name: REDIS_EXPORTER_TLS_CLIENT_KEY_FILE
              value: /etc/redis/tls/tls.key
            - name: REDIS_EXPORTER_TLS_CA_CERT_FILE
              value: /etc/redis/tls/ca.crt
          securityContext:
            runAsUser: 65532
            runAsGroup: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: ["ALL"]
          ports:
            - name: metrics
              containerPort: 9121
          volumeMounts:
            - name: tls
              mountPath: /etc/redis/tls
              readOnly: true
          readinessProbe:
            tcpSocket:
              port: metrics
            periodSeconds: 5
      volumes:
        - name: conf
          configMap:
            name: cordum-redis-config
        - name: tls
          secret:
            secretName: cordum-redis-server-tls
            defaultMode: 0440
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 20Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: cordum-redis-cluster-init
  namespace: cordum
  labels:
    app: redis-cluster-init
    app.kubernetes.io/part-of: cordum
spec:
  backoffLimit: 6
  template:
    metadata:
      labels:
        app: redis-cluster-init
        app.kubernetes.io/part-of: cordum
    spec:
      restartPolicy: OnFailure
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: init
          image: redis:7.2
          command: ["sh", "/etc/redis/conf/init.sh"]
          env:
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: cordum-redis-secret
                  key: REDIS_PASSWORD
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: conf
              mountPath: /etc/redis/conf
              readOnly: true
            - name: tls
              mountPath: /etc/redis/tls
              readOnly: true
      volumes:
        - name: conf
          configMap:
            name: cordum-redis-config
        - name: tls
          secret:
            secretName: cordum-client-tls
            defaultMode: 0440
