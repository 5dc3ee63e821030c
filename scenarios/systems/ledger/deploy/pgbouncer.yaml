# The Service that clients connect to.
apiVersion: v1
kind: Service
metadata:
  name: database
  labels: {app: pgbouncer}
spec:
  selector: {app: pgbouncer}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pgbouncer
  labels: {app: pgbouncer}
spec:
  replicas: 2
  selector:
    matchLabels: {app: pgbouncer}
  template:
    metadata:
      labels: {app: pgbouncer}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 70
        runAsGroup: 70
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: pgbouncer}
      containers:
        - name: pgbouncer
          image: edoburu/pgbouncer:1.18.0
          args: [pgbouncer, /etc/pgbouncer/pgbouncer.ini]
          ports:
            - {name: postgres, containerPort: 5432}
          readinessProbe:
            tcpSocket: {port: postgres}
            periodSeconds: 3
          lifecycle:
            preStop:
              # Wait until the pod is removed from the endpoints.
              exec: {command: [sleep, "5"]}
          resources:
            requests: {cpu: 50m, memory: 32Mi}
            limits: {memory: 128Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/pgbouncer}
            - {name: users, mountPath: /etc/pgbouncer-users}
      volumes:
        - name: config
          configMap: {name: pgbouncer}
        - name: users
          secret:
            secretName: postgres
            items:
              - {key: userlist.txt, path: userlist.txt}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pgbouncer
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: pgbouncer}
