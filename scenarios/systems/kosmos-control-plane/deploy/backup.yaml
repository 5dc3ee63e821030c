# All members take what was restored from here, so that it has to be a volume that several nodes can mount.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: etcd-snapshots
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-backup
spec:
  # K3s takes a snapshot every twelve hours by default.
  schedule: "0 */12 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {app: etcd-backup}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
          containers:
            - name: backup
              image: quay.io/coreos/etcd:v3.4.23
              command: [sh, /scripts/backup.sh]
              volumeMounts:
                - {name: scripts, mountPath: /scripts}
                - {name: backups, mountPath: /backups}
          volumes:
            - name: scripts
              configMap: {name: etcd-scripts}
            - name: backups
              persistentVolumeClaim: {claimName: etcd-snapshots}
---
# Restores a snapshot: a template to make a job from, with BACKUP set to the time in the snapshot's name, never run by itself.
# Afterwards all pods of etcd are deleted at once, and their successors take what was restored.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-restore
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app: etcd-restore}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
          containers:
            - name: restore
              image: quay.io/coreos/etcd:v3.4.23
              command: [sh, /scripts/restore.sh]
              volumeMounts:
                - {name: scripts, mountPath: /scripts}
                - {name: backups, mountPath: /backups}
          volumes:
            - name: scripts
              configMap: {name: etcd-scripts}
            - name: backups
              persistentVolumeClaim: {claimName: etcd-snapshots}
