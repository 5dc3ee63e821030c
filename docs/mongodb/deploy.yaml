# A MongoDB replica set of three members, and the Job that initiates it.
apiVersion: v1
kind: Service
metadata: {name: mongo}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: mongo}
  ports: [{name: mongodb, port: 27017}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: mongo}
spec:
  serviceName: mongo
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: mongo}}
  template:
    metadata: {labels: {app: mongo}}
    spec:
      securityContext: {fsGroup: 999}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: mongo}}}
      containers:
        - name: mongod
          image: mongodb-example:1
          command: [mongod, --replSet=rs, --bind_ip_all, --dbpath=/data, --wiredTigerCacheSizeGB=0.25, --quiet]
          ports: [{name: mongodb, containerPort: 27017}]
          readinessProbe: {tcpSocket: {port: mongodb}, periodSeconds: 2}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: mongo-initiate}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: initiate
          image: mongodb-example:1
          command:
            - python
            - -c
            - |
              from pymongo import MongoClient
              hosts = [f"mongo-{number}.mongo" for number in range(3)]
              members = [MongoClient(host, directConnection=True, timeoutMS=120000).admin for host in hosts]
              if not any("setName" in member.command("hello") for member in members):
                  config = {"_id": "rs", "members": [{"_id": number, "host": host} for number, host in enumerate(hosts)]}
                  members[0].command("replSetInitiate", config)
