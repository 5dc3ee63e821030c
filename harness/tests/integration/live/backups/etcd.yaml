apiVersion: apps/v1
kind: StatefulSet
metadata: {name: keys}
spec:
  serviceName: keys
  selector: {matchLabels: {app: keys}}
  template:
    metadata: {labels: {app: keys}}
    spec:
      containers:
        - name: server
          image: quay.io/coreos/etcd:v3.5.17
          command: [etcd, --data-dir=/data/etcd, '--listen-client-urls=http://0.0.0.0:2379', '--advertise-client-urls=http://keys:2379']
          ports: [{containerPort: 2379}]
          readinessProbe: {tcpSocket: {port: 2379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Service
metadata: {name: keys}
spec: {selector: {app: keys}, ports: [{port: 2379}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: keys-dumps}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: snapshot}
spec:
  schedule: 0 2 29 2 *
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: dump
              image: quay.io/coreos/etcd:v3.5.17
              workingDir: /dumps
              command: [sh, -ec, 'timeout 5 etcdctl --endpoints=http://keys:2379 snapshot save keys.db']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: keys-dumps}}]
