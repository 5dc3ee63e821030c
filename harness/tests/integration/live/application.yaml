# An application of NATS behind a headless Service. It stays ready, and answers 503 if none of its servers does.
apiVersion: v1
kind: Service
metadata: {name: orders}
spec: {clusterIP: None, selector: {app: orders}, ports: [{port: 8080}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: orders}
data:
  order: |
    #!/bin/busybox sh
    status=503
    for server in $SERVERS; do
      if printf 'PING\r\n' | timeout 1 nc "$server.nats" 4222 2> /dev/null | grep -q PONG; then status=200; break; fi
    done
    printf 'Status: %s\r\n\r\n' $status
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: orders
          image: busybox:1.36
          command: [httpd, -f, -p, '8080', -h, /www]
          env: [{name: SERVERS, value: nats-0 nats-1 nats-2}]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
          volumeMounts: [{name: scripts, mountPath: /www/cgi-bin}]
      volumes: [{name: scripts, configMap: {name: orders, defaultMode: 365}}]
