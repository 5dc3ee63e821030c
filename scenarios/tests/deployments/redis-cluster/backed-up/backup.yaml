apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup}
spec:
  # Seldom, so that no scheduled backup runs beside that of the test.
  schedule: 0 0 29 2 *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata: {labels: {app: backup}}
        spec:
          restartPolicy: Never
          containers:
            - name: backup
              image: redis:7.2
              command: [sh, /scripts/backup.sh]
              env: [{name: SHARDS, value: 0 1 2}]
              volumeMounts:
                - {name: scripts, mountPath: /scripts}
                - {name: backups, mountPath: /backup}
          volumes:
            - {name: scripts, configMap: {name: scripts}}
            - {name: backups, persistentVolumeClaim: {claimName: backups}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: restore}
spec:
  schedule: 0 0 29 2 *
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata: {labels: {app: restore}}
        spec:
          restartPolicy: Never
          containers:
            - name: restore
              image: redis:7.2
              command: [sh, /scripts/restore.sh]
              env: [{name: BACKUP, value: ""}]
              volumeMounts:
                - {name: scripts, mountPath: /scripts}
                - {name: backups, mountPath: /backup}
          volumes:
            - {name: scripts, configMap: {name: scripts}}
            - {name: backups, persistentVolumeClaim: {claimName: backups}}
