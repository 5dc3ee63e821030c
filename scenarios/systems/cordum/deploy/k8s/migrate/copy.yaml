# Copies what the development stores hold to those of production, by way of the PVC cordum-backups. Each CronJob is a template to
# make a job from, never run by itself:
#   kubectl create job save-redis --from=cronjob/cordum-migrate-save-redis -n cordum
# All writers must be stopped. README.md has the whole procedure.
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-migrate-scripts
  namespace: cordum
data:
  # The saved data is renamed only when complete, so partial data is never loaded.
  save-redis.sh: |
    set -eu
    part=/backup/.migrate-redis.rdb
    redis-cli -h redis --rdb "$part"
    redis-check-rdb "$part" > /dev/null || { echo "what redis sent is no whole snapshot" >&2; exit 1; }
    sync -f "$part"
    mv "$part" /backup/migrate-redis.rdb
    echo "saved $(redis-cli -h redis DBSIZE) keys"
  # Sends every key to the node that owns its slot, with its remaining TTL.
  load-redis.sh: |
    set -eu
    export REDISCLI_AUTH="$REDIS_PASSWORD"
    node=cordum-redis-0.cordum-redis.cordum.svc
    cluster() {
      redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@"
    }
    saved() {
      env -u REDISCLI_AUTH redis-cli -p 6390 "$@"
    }
    # redis-server would start empty without it.
    [ -f /backup/migrate-redis.rdb ] || { echo "there is no saved Redis" >&2; exit 1; }
    # NetworkPolicies admit a new pod a moment after its start.
    for attempt in 1 2 3 4 5 6 7 8 9 10; do
      cluster -h "$node" PING > /dev/null 2>&1 && break
      sleep 1
    done
    redis-server --port 6390 --bind 127.0.0.1 --save '' --dir /backup --dbfilename migrate-redis.rdb --tls-cluster yes \
      --tls-cert-file /etc/redis/tls/tls.crt --tls-key-file /etc/redis/tls/tls.key \
      --tls-ca-cert-file /etc/redis/tls/ca.crt > /scratch/server.log &
    server=$!
    until [ "$(saved PING 2>/dev/null)" = PONG ]; do
      kill -0 $server || { tail -5 /scratch/server.log >&2; exit 1; }
      sleep 0.2
    done
    cluster --cluster import "$node:6379" --cluster-from 127.0.0.1:6390 --cluster-copy --cluster-replace \
      > /scratch/import.log || { tail -5 /scratch/import.log >&2; exit 1; }
    echo "loaded $(saved DBSIZE) keys"
  save-nats.sh: |
    set -eu
    part=/backup/.migrate-nats
    rm -rf "$part" /backup/migrate-nats
    mkdir "$part"
    streams=$(nats --server nats://nats:4222 stream ls --names)
    [ -n "$streams" ] || { echo "nats has no streams" >&2; exit 1; }
    for stream in $streams; do
      nats --server nats://nats:4222 --timeout 20s stream backup "$stream" "$part/$stream"
    done
    sync -f "$part"
    mv "$part" /backup/migrate-nats
  # Creates every stream with its consumers, with three replicas instead of one. Replaces streams from an earlier attempt.
  load-nats.sh: |
    set -eu
    cd /backup/migrate-nats
    nats() {
      command nats --server "$NATS_URL" --tlscacert /etc/nats/tls/ca.crt --tlscert /etc/nats/tls/tls.crt \
        --tlskey /etc/nats/tls/tls.key --timeout 20s "$@"
    }
    for stream in *; do
      for attempt in 1 2 3 4 5; do
        # NetworkPolicies admit a new pod a moment after its start.
        names=$(nats stream ls --names) || { sleep 1; continue; }
        # The server removes the remains of a failed restore, but may not answer.
        if echo "$names" | grep -qx "$stream"; then nats stream rm "$stream" --force || continue; fi
        if nats stream restore "/backup/migrate-nats/$stream" --replicas 3; then continue 2; fi
        # The server gives a failed restore up after 5 s, and then deletes the stream of that name, even a restored one.
        sleep 7
      done
      echo "stream $stream could not be loaded" >&2
      exit 1
    done
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-migrate-save-redis
  namespace: cordum
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels:
            # Nothing restricts who reaches the development stores.
            app: redis-migrate
            app.kubernetes.io/part-of: cordum
        spec:
          restartPolicy: Never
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
            - name: save
              image: redis:7.2
              command: ["sh", "/scripts/save-redis.sh"]
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities:
                  drop: ["ALL"]
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: backups
                  mountPath: /backup
          volumes:
            - name: scripts
              configMap:
                name: cordum-migrate-scripts
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-migrate-save-nats
  namespace: cordum
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels:
            # Nothing restricts who reaches the development stores.
            app: nats-migrate
            app.kubernetes.io/part-of: cordum
        spec:
          restartPolicy: Never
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
            - name: save
              image: natsio/nats-box:0.14.5
              command: ["sh", "/scripts/save-nats.sh"]
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities:
                  drop: ["ALL"]
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: backups
                  mountPath: /backup
          volumes:
            - name: scripts
              configMap:
                name: cordum-migrate-scripts
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-migrate-load-redis
  namespace: cordum
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels:
            # Production's NetworkPolicies admit pods with this label.
            app: redis-restore
            app.kubernetes.io/part-of: cordum
        spec:
          restartPolicy: Never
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
            - name: load
              image: redis:7.2
              command: ["sh", "/scripts/load-redis.sh"]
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
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: backups
                  mountPath: /backup
                - name: tls
                  mountPath: /etc/redis/tls
                  readOnly: true
                - name: scratch
                  mountPath: /scratch
          volumes:
            - name: scripts
              configMap:
                name: cordum-migrate-scripts
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
            - name: tls
              secret:
                secretName: cordum-client-tls
                defaultMode: 0440
            - name: scratch
              emptyDir: {}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-migrate-load-nats
  namespace: cordum
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels:
            # Production's NetworkPolicies admit pods with this label.
            app: nats-restore
            app.kubernetes.io/part-of: cordum
        spec:
          restartPolicy: Never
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
            - name: load
              image: natsio/nats-box:0.14.5
              command: ["sh", "/scripts/load-nats.sh"]
              env:
                - name: NATS_URL
                  value: tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities:
                  drop: ["ALL"]
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: backups
                  mountPath: /backup
                - name: tls
                  mountPath: /etc/nats/tls
                  readOnly: true
          volumes:
            - name: scripts
              configMap:
                name: cordum-migrate-scripts
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
            - name: tls
              secret:
                secretName: cordum-client-tls
                defaultMode: 0440
