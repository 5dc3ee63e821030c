# The password is not sensitive: the database holds only test data. The contract has the same password in the database URL.
apiVersion: v1
kind: Secret
metadata:
  name: postgres
stringData:
  POSTGRES_DB: gorax
  POSTGRES_USER: gorax
  POSTGRES_PASSWORD: only-for-tests
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  selector: {app: postgres}
  ports:
    - name: postgres
      port: 5432
      targetPort: postgres
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  serviceName: postgres
  replicas: 1
  selector:
    matchLabels: {app: postgres}
  template:
    metadata:
      labels: {app: postgres}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: postgres
          image: postgres:15
          ports:
            - {name: postgres, containerPort: 5432}
          envFrom:
            - secretRef: {name: postgres}
          env:
            # The volume's root may contain file system entries, which PostgreSQL rejects in its data directory.
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
          readinessProbe:
            tcpSocket: {port: postgres}
            initialDelaySeconds: 1
            periodSeconds: 3
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 500m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
