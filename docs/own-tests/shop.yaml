# A web server with a static front page, and a page that counts its visits in Redis.
apiVersion: v1
kind: ConfigMap
metadata: {name: pages, namespace: shop}
data: {index.html: Welcome to the shop}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts, namespace: shop}
data:
  visits: |
    #!/bin/sh
    count=$(printf 'INCR visits\r\nQUIT\r\n' | timeout 2 nc redis 6379 | sed -n 's/^:\([0-9]*\).*/\1/p')
    if [ -n "$count" ]; then
      printf 'Content-Type: application/json\r\n\r\n{"visits": %s}\n' "$count"
    else
      printf 'HTTP/1.0 503 Service Unavailable\r\n\r\nTry again later\n'
    fi
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: busybox:1.36
          command: [sh, -c, "cp /pages/* /www; trap 'exit 0' TERM; httpd -f -p 8080 -h /www & wait $!"]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 50m, memory: 16Mi}, limits: {cpu: 500m, memory: 128Mi}}
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 3}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          volumeMounts:
            - {name: pages, mountPath: /pages}
            - {name: www, mountPath: /www}
            - {name: scripts, mountPath: /www/cgi-bin}
      volumes:
        - {name: pages, configMap: {name: pages}}
        - {name: www, emptyDir: {}}
        - {name: scripts, configMap: {name: scripts, defaultMode: 0755}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis, namespace: shop}
spec:
  serviceName: redis
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      containers:
        - name: redis
          image: redis:7
          args: [--appendonly, "yes", --appendfsync, always]
          ports: [{name: redis, containerPort: 6379}]
          resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {cpu: 500m, memory: 128Mi}}
          readinessProbe: {exec: {command: [redis-cli, -e, ping]}, periodSeconds: 2, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: redis, namespace: shop}
spec:
  selector: {app: redis}
  ports: [{name: redis, port: 6379}]
