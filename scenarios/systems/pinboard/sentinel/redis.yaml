apiVersion: apps/v1
kind: StatefulSet
metadata: {name: board}
spec:
  serviceName: board
  replicas: 3
  selector: {matchLabels: {app: board}}
  template:
    metadata: {labels: {app: board}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: board}}}
      initContainers:
        - name: configure
          image: redis:7
          command: [sh, /configuration/configure.sh]
          env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          volumeMounts:
            - {name: member, mountPath: /etc/member}
            - {name: configuration, mountPath: /configuration}
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, /etc/member/redis.conf]
          ports: [{name: redis, containerPort: 6379}]
          readinessProbe:
            exec: {command: [sh, -c, 'redis-cli info replication | grep -q -e role:master -e master_link_status:up']}
            periodSeconds: 2
            timeoutSeconds: 3
          volumeMounts:
            - {name: member, mountPath: /etc/member}
            - {name: data, mountPath: /data}
        - name: sentinel
          image: redis:7
          command: [redis-server, /etc/member/sentinel.conf, --sentinel]
          ports: [{name: sentinel, containerPort: 26379}]
          readinessProbe: {tcpSocket: {port: sentinel}, periodSeconds: 2}
          volumeMounts: [{name: member, mountPath: /etc/member}]
      volumes:
        - {name: member, emptyDir: {}}
        - {name: configuration, configMap: {name: configuration}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: board}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: board}
  ports: [{name: redis, port: 6379}]
---
apiVersion: v1
kind: Service
metadata: {name: sentinel}
spec:
  selector: {app: board}
  ports: [{name: sentinel, port: 26379}]
