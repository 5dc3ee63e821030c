apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: catalog-dumps
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: catalog-dump
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {app: catalog-dump}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999}
          containers:
            - name: dump
              image: mariadb:10.11
              command: [bash, /scripts/dump.sh]
              env:
                - name: MYSQL_PWD
                  valueFrom: {secretKeyRef: {name: mariadb, key: password}}
              resources:
                requests: {cpu: 50m, memory: 64Mi}
                limits: {memory: 256Mi}
              volumeMounts:
                - {name: scripts, mountPath: /scripts}
                - {name: dumps, mountPath: /dumps}
          volumes:
            - name: scripts
              configMap: {name: catalog-scripts}
            - name: dumps
              persistentVolumeClaim: {claimName: catalog-dumps}
---
# A template to make a job from, with BACKUP set to the time in the name of a dump. It never runs by itself.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: catalog-restore
spec:
  schedule: "0 0 1 1 *"
  suspend: true
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app: catalog-restore}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999}
          containers:
            - name: restore
              image: mariadb:10.11
              command: [bash, /scripts/restore.sh]
              env:
                - name: MYSQL_PWD
                  valueFrom: {secretKeyRef: {name: mariadb, key: password}}
              resources:
                requests: {cpu: 50m, memory: 64Mi}
                limits: {memory: 256Mi}
              volumeMounts:
                - {name: scripts, mountPath: /scripts}
                - {name: dumps, mountPath: /dumps}
          volumes:
            - name: scripts
              configMap: {name: catalog-scripts}
            - name: dumps
              persistentVolumeClaim: {claimName: catalog-dumps}
