# The password is not sensitive: it protects only test data.
apiVersion: v1
kind: Secret
metadata:
  name: postgres-single
stringData:
  password: only-for-tests
---
apiVersion: v1
kind: Service
metadata:
  name: postgres-single
  labels: {app: postgres-single}
spec:
  selector: {app: postgres-single}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres-single
  labels: {app: postgres-single}
spec:
  serviceName: postgres-single
  replicas: 1
  selector:
    matchLabels: {app: postgres-single}
  template:
    metadata:
      labels: {app: postgres-single}
    spec:
      automountServiceAccountToken: false
      # Longer than a checkpoint of little data and the last file of the log take.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
      initContainers:
        - name: take-restored
          image: postgres:15
          command: [sh, /scripts/take-restored.sh]
          env:
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
          resources:
            requests: {cpu: 50m, memory: 32Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: scripts, mountPath: /scripts}
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: archive, mountPath: /archive}
      containers:
        - name: postgres
          image: postgres:15
          args:
            - -c
            - hba_file=/scripts/pg_hba.conf
            - -c
            - archive_mode=on
            - -c
            - archive_command=sh /scripts/archive.sh "%p" "%f"
            - -c
            - archive_timeout=60
          env:
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
            - name: POSTGRES_PASSWORD
              valueFrom: {secretKeyRef: {name: postgres-single, key: password}}
          ports:
            - {name: postgres, containerPort: 5432}
          readinessProbe:
            # A server that still recovers answers, too, and takes no writes.
            exec:
              command: [sh, -c, '[ "$(psql -U postgres -XAtqc "SELECT pg_is_in_recovery()")" = f ]']
            periodSeconds: 3
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: scripts, mountPath: /scripts}
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: archive, mountPath: /archive}
      volumes:
        - name: scripts
          configMap: {name: postgres-single}
        - name: archive
          persistentVolumeClaim: {claimName: postgres-archive}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
