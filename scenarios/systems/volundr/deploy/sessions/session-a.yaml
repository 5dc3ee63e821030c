apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: session-a
  namespace: volundr
spec:
  accessModes: [ReadWriteMany]
  storageClassName: shared-files
  resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: session-a
  namespace: volundr
spec:
  replicas: 1
  # Never two brokers for one session.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: session, session: a}
  template:
    metadata:
      labels: {app: session, session: a, user: ada}
    spec:
      # Code in a session needs no access to the Kubernetes API.
      automountServiceAccountToken: false
      containers:
        - name: skuld
          image: volundr-skuld:latest
          ports:
            - {name: broker, containerPort: 8081}
          readinessProbe:
            tcpSocket: {port: broker}
            periodSeconds: 2
          volumeMounts:
            - {name: files, mountPath: /session}
            - {name: home, mountPath: /home/user}
      volumes:
        - name: files
          persistentVolumeClaim: {claimName: session-a}
        - name: home
          persistentVolumeClaim: {claimName: home-ada}
---
apiVersion: v1
kind: Service
metadata:
  name: session-a
  namespace: volundr
spec:
  selector: {app: session, session: a}
  ports:
    - {name: broker, port: 8081, targetPort: broker}
