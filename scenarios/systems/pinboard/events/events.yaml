apiVersion: apps/v1
kind: StatefulSet
metadata: {name: events}
spec:
  serviceName: events-peers
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: events}}
  template:
    metadata: {labels: {app: events}}
    spec:
      containers:
        - name: nats
          image: nats:2.12-alpine
          args: [--config, /etc/nats/nats.conf]
          ports:
            - {name: client, containerPort: 4222}
            - {name: cluster, containerPort: 6222}
            - {name: monitor, containerPort: 8222}
          readinessProbe:
            httpGet: {path: /healthz, port: monitor}
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop: {exec: {command: [sleep, "3"]}}
          volumeMounts:
            - {name: config, mountPath: /etc/nats}
      volumes:
        - {name: config, configMap: {name: events}}
---
apiVersion: v1
kind: Service
metadata: {name: events-peers}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: events}
  ports:
    - {name: cluster, port: 6222}
---
apiVersion: v1
kind: Service
metadata: {name: events}
spec:
  selector: {app: events}
  ports:
    - {name: client, port: 4222}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: events}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: events}}
