apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: cordum-backups
  namespace: cordum
spec:
  accessModes: ["ReadWriteOnce"]
  resources:
    requests:
      storage: 20Gi
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-backup-scripts
  namespace: cordum
data:
  # redis-<time>.rdb holds the shard of cordum-redis-0; the other shards lie beside it under their primary's name, and
  # redis-<time>.sums has the checksum of each. Files get their names when all of them are whole, redis-<time>.rdb last.
  redis.sh: |
    set -eu
    export REDISCLI_AUTH="$REDIS_PASSWORD"
    cli() {
      redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key "$@"
    }
    # NetworkPolicies admit a new pod a moment after its start.
    reach() {
      for attempt in 1 2 3 4 5 6 7 8 9 10; do
        if cli -h "$1" PING > /dev/null 2>&1; then return; fi
        sleep 1
      done
    }
    stamp=$(date -u +%Y%m%dT%H%M%SZ)
    part="/backup/.redis-$stamp.part"
    trap 'rm -rf "$part"' EXIT
    mkdir "$part"
    zero=cordum-redis-0.cordum-redis.cordum.svc
    reach "$zero"
    nodes=$(cli -h "$zero" CLUSTER NODES)
    primaries=$(echo "$nodes" | awk '$3 ~ /master/ && NF > 8 { split($2, a, ","); print $1, a[2] }')
    [ "$(echo "$primaries" | wc -l)" -ge 3 ] || { echo "fewer than three primaries: $nodes" >&2; exit 1; }
    own=$(echo "$nodes" | awk '$3 ~ /myself/ { print ($3 ~ /master/) ? $1 : $4 }')
    echo "$primaries" | while read -r id host; do
      if [ "$id" = "$own" ]; then name="redis-$stamp.rdb"; else name="redis-$stamp.${host%%.*}.rdb"; fi
      reach "$host"
      cli -h "$host" --rdb "$part/$name"
      redis-check-rdb "$part/$name" > /dev/null || { echo "what $host sent is no whole snapshot" >&2; exit 1; }
    done
    [ -f "$part/redis-$stamp.rdb" ] || { echo "the shard of $zero has no primary" >&2; exit 1; }
    (cd "$part" && sha256sum ./*.rdb > "redis-$stamp.sums")
    sync -f "$part"
    mv "$part/redis-$stamp.sums" "$part/redis-$stamp".*.rdb /backup/
    mv "$part/redis-$stamp.rdb" /backup/
    echo "wrote redis-$stamp.rdb and the other shards"
  # Restores every key of backup BACKUP to the current owner of its slot. Verifies the whole backup first.
  redis-restore.sh: |
    set -eu
    export REDISCLI_AUTH="$REDIS_PASSWORD"
    cd /backup
    [ -f "redis-$BACKUP.rdb" ] || { echo "there is no backup redis-$BACKUP.rdb" >&2; exit 1; }
    sha256sum -c "redis-$BACKUP.sums"
    # NetworkPolicies admit a new pod a moment after its start.
    for attempt in 1 2 3 4 5 6 7 8 9 10; do
      redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \
        -h cordum-redis-0.cordum-redis.cordum.svc PING > /dev/null 2>&1 && break
      sleep 1
    done
    for file in $(awk '{ print $2 }' "redis-$BACKUP.sums"); do
      redis-server --port 6390 --bind 127.0.0.1 --save '' --dir /backup --dbfilename "${file#./}" --tls-cluster yes \
        --tls-cert-file /etc/redis/tls/tls.crt --tls-key-file /etc/redis/tls/tls.key \
        --tls-ca-cert-file /etc/redis/tls/ca.crt > /scratch/server.log &
      server=$!
      until [ "$(env -u REDISCLI_AUTH redis-cli -p 6390 PING 2>/dev/null)" = PONG ]; do
        kill -0 $server || { tail -5 /scratch/server.log >&2; exit 1; }
        sleep 0.2
      done
      redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt --key /etc/redis/tls/tls.key \
        --cluster import cordum-redis-0.cordum-redis.cordum.svc:6379 --cluster-from 127.0.0.1:6390 --cluster-copy \
        --cluster-replace > /scratch/import.log || { tail -5 /scratch/import.log >&2; exit 1; }
      echo "restored $(env -u REDISCLI_AUTH redis-cli -p 6390 DBSIZE) keys of $file"
      kill $server
      wait $server || true
    done
  # nats-<time> holds a directory for each stream, and the checksums of everything in it. It gets its name when all is whole.
  nats.sh: |
    set -eu
    stamp=$(date -u +%Y%m%dT%H%M%SZ)
    part="/backup/.nats-$stamp.part"
    trap 'rm -rf "$part"' EXIT
    mkdir "$part"
    nats() {
      command nats --server "$NATS_URL" --tlscacert /etc/nats/tls/ca.crt --tlscert /etc/nats/tls/tls.crt \
        --tlskey /etc/nats/tls/tls.key --timeout 20s "$@"
    }
    # NetworkPolicies admit a new pod a moment after its start.
    for attempt in 1 2 3 4 5 6 7 8 9 10; do
      if nats stream ls --names > /dev/null 2>&1; then break; fi
      sleep 1
    done
    for stream in CORDUM_SYS CORDUM_JOBS; do
      nats stream backup "$stream" "$part/$stream.snapshot"
    done
    (cd "$part" && sha256sum ./*.snapshot/* > SHA256SUMS)
    sync -f "$part"
    mv "$part" "/backup/nats-$stamp"
    echo "wrote nats-$stamp"
  # Recreates every stream of backup BACKUP with its consumers, replacing streams that services have recreated since. Verifies
  # the whole backup first.
  nats-restore.sh: |
    set -eu
    cd "/backup/nats-$BACKUP"
    sha256sum -c SHA256SUMS
    nats() {
      command nats --server "$NATS_URL" --tlscacert /etc/nats/tls/ca.crt --tlscert /etc/nats/tls/tls.crt \
        --tlskey /etc/nats/tls/tls.key --timeout 20s "$@"
    }
    for directory in *.snapshot; do
      stream=${directory%.snapshot}
      for attempt in 1 2 3 4 5; do
        # NetworkPolicies admit a new pod a moment after its start.
        names=$(nats stream ls --names) || { sleep 1; continue; }
        # The server removes the remains of a failed restore, but may not answer.
        if echo "$names" | grep -qx "$stream"; then nats stream rm "$stream" --force || continue; fi
        if nats stream restore "/backup/nats-$BACKUP/$directory"; then continue 2; fi
        # The server gives a failed restore up after 5 s, and then deletes the stream of that name, even a restored one.
        sleep 7
      done
      echo "stream $stream could not be restored" >&2
      exit 1
    done
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-redis-backup
  namespace: cordum
spec:
  schedule: "0 * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 2
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            app: redis-backup
            app.kubernetes.io/part-of: cordum
            cordum.io/mounts: backups
        spec:
          restartPolicy: Never
          serviceAccountName: cordum
          automountServiceAccountToken: false
          # The volume can be mounted on one node at a time, so both backups run on the same one.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      cordum.io/mounts: backups
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: redis:7.2
              command: ["sh", "/scripts/redis.sh"]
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
                - name: tls
                  mountPath: /etc/redis/tls
                  readOnly: true
                - name: backups
                  mountPath: /backup
          volumes:
            - name: scripts
              configMap:
                name: cordum-backup-scripts
            - name: tls
              secret:
                secretName: cordum-client-tls
                defaultMode: 0440
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
---
# Restores a backup: a template to make a job from, never run by itself.
#   kubectl create job restore --from=cronjob/cordum-redis-restore --dry-run=client -o yaml, with BACKUP set to the time
# in the backup's name.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-redis-restore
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
            - name: restore
              image: redis:7.2
              command: ["sh", "/scripts/redis-restore.sh"]
              env:
                - name: REDIS_PASSWORD
                  valueFrom:
                    secretKeyRef:
                      name: cordum-redis-secret
                      key: REDIS_PASSWORD
                - name: BACKUP
                  value: ""
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities:
                  drop: ["ALL"]
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: tls
                  mountPath: /etc/redis/tls
                  readOnly: true
                - name: backups
                  mountPath: /backup
                  readOnly: true
                - name: scratch
                  mountPath: /scratch
          volumes:
            - name: scripts
              configMap:
                name: cordum-backup-scripts
            - name: tls
              secret:
                secretName: cordum-client-tls
                defaultMode: 0440
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
            - name: scratch
              emptyDir: {}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-nats-backup
  namespace: cordum
spec:
  schedule: "0 * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 2
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            app: nats-backup
            app.kubernetes.io/part-of: cordum
            cordum.io/mounts: backups
        spec:
          restartPolicy: Never
          serviceAccountName: cordum
          automountServiceAccountToken: false
          # The volume can be mounted on one node at a time, so both backups run on the same one.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      cordum.io/mounts: backups
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: natsio/nats-box:0.14.5
              command: ["sh", "/scripts/nats.sh"]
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
                - name: tls
                  mountPath: /etc/nats/tls
                  readOnly: true
                - name: backups
                  mountPath: /backup
          volumes:
            - name: scripts
              configMap:
                name: cordum-backup-scripts
            - name: tls
              secret:
                secretName: cordum-client-tls
                defaultMode: 0440
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
---
# Likewise.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cordum-nats-restore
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
            - name: restore
              image: natsio/nats-box:0.14.5
              command: ["sh", "/scripts/nats-restore.sh"]
              env:
                - name: NATS_URL
                  value: tls://cordum-nats-0.cordum-nats.cordum.svc:4222,tls://cordum-nats-1.cordum-nats.cordum.svc:4222,tls://cordum-nats-2.cordum-nats.cordum.svc:4222
                - name: BACKUP
                  value: ""
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities:
                  drop: ["ALL"]
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: tls
                  mountPath: /etc/nats/tls
                  readOnly: true
                - name: backups
                  mountPath: /backup
                  readOnly: true
          volumes:
            - name: scripts
              configMap:
                name: cordum-backup-scripts
            - name: tls
              secret:
                secretName: cordum-client-tls
                defaultMode: 0440
            - name: backups
              persistentVolumeClaim:
                claimName: cordum-backups
