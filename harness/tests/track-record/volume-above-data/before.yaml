# The PVC is mounted one level above the volume that the image declares for its data. That volume hides it, and goes with the pod.
apiVersion: v1
kind: Secret
metadata: {name: accounts}
stringData: {password: example-only}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: accounts}
spec:
  replicas: 1
  serviceName: accounts
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: accounts}}
  template:
    metadata: {labels: {app: accounts}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: postgres
          image: postgres:17
          env: [{name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: accounts, key: password}}}]
          ports: [{containerPort: 5432}]
          readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 2, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql}]
---
apiVersion: v1
kind: Service
metadata: {name: accounts}
spec: {selector: {app: accounts}, ports: [{name: postgres, port: 5432, targetPort: 5432}], clusterIP: None}
