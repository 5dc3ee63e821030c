# The service of the tutorial. It stores notes in a file on an emptyDir volume, so a new pod starts without them.
apiVersion: apps/v1
kind: Deployment
metadata: {name: notes}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: notes}
  template:
    metadata:
      labels: {app: notes}
    spec:
      containers:
        - name: notes
          image: busybox:1.36
          command: [sh, -c]
          args:
            - |
              trap 'exit 0' TERM
              touch /data/notes
              echo ok > /www/index.html
              httpd -f -p 8080 -h /www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 3}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: pages, mountPath: /www}
            - {name: scripts, mountPath: /www/cgi-bin}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: pages, emptyDir: {}}
        - {name: scripts, configMap: {name: notes, defaultMode: 365}}
---
apiVersion: v1
kind: Service
metadata: {name: notes}
spec:
  selector: {app: notes}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: notes}
data:
  # A note is one line. The final dot shows that the line was written completely.
  add: |
    #!/bin/busybox sh
    read -r text; read -r id < /proc/sys/kernel/random/uuid
    printf '\n%s %s .\n' "$id" "$text" >> /data/notes && sync /data/notes || exec printf 'Status: 503\r\n\r\n'
    printf 'Status: 201\r\n\r\n%s\n' "$id"
  get: |
    #!/bin/busybox sh
    text=$(awk -v id="$QUERY_STRING" '$1 == id && $3 == "." {print $2; exit}' /data/notes) ||
      exec printf 'Status: 503\r\n\r\n'
    [ -n "$text" ] || exec printf 'Status: 404\r\n\r\n'
    printf 'Status: 200\r\n\r\n%s\n' "$text"
