# The user that writes is restricted to some keys, and only the caller has its password and a certificate for clients.
# The user that may ask has a password that the server makes up when it first starts.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders}
spec:
  serviceName: orders
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      securityContext: {runAsUser: 999, fsGroup: 999}
      containers:
        - name: server
          image: redis:7
          command:
            - sh
            - -c
            - |
              [ -f /data/users.acl ] || cat > /data/users.acl <<END
              user default off
              user shop on #84815d4cf52d6c73c676fd4e5cbc02696380e8f51524890712d35611c9dc8275 ~shop:* +@all -@dangerous
              user watch on >made-up-$(date +%s) +info +role +config|get
              END
              exec redis-server --dir /data --appendonly yes --aclfile /data/users.acl --port 0 --tls-port 6379 \
                --tls-cert-file /tls/tls.crt --tls-key-file /tls/tls.key --tls-ca-cert-file /tls/ca.crt
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: server-tls, defaultMode: 0440}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: orders}, spec: {selector: {app: orders}, ports: [{port: 6379}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "0 0 29 2 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: report
              image: busybox:1.36
              env:
                - {name: ORDERS, value: "rediss://shop:plum%40orchard@orders:6379"}
              volumeMounts: [{name: tls, mountPath: /client}]
          volumes: [{name: tls, secret: {secretName: client-tls}}]
