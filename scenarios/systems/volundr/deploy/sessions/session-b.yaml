apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: session-b
  namespace: volundr
spec:
  accessModes: [ReadWriteMany]
  storageClassName: shared-files
  resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: session-b
  namespace: volundr
spec:
  replicas: 1
  # Never two brokers for one session.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: session, session: b}
  template:
    metadata:
      labels: {app: session, session: b, user: ada}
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
          persistentVolumeClaim: {claimName: session-b}
        - name: home
          persistentVolumeClaim: {claimName: home-ada}
---
apiVersion: v1
kind: Service
metadata:
  name: session-b
  namespace: volundr
spec:
  selector: {app: session, session: b}
  ports:
    - {name: broker, port: 8081, targetPort: broker}
