# Users upload notes and add-ons. Only the notes are on the PVC, so the add-ons go with the pod.
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts}
data:
  upload: |
    #!/bin/sh
    case "$QUERY_STRING" in addon) directory=addons ;; *) directory=notes ;; esac
    head -c "${CONTENT_LENGTH:-0}" > "$(mktemp -p /var/board/$directory)"
    printf 'Content-Type: text/plain\r\n\r\nstored\n'
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: board}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: board}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: board}}
  template:
    metadata: {labels: {app: board}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: web
          image: busybox:1.36
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              mkdir -p /tmp/www; echo ok > /tmp/www/index.html
              mkdir -p /var/board/addons
              mkdir -p /tmp/www/cgi-bin; cp /app/upload /tmp/www/cgi-bin/
              httpd -f -p 8080 -h /tmp/www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, '5']}}}
          volumeMounts: [{name: scripts, mountPath: /app}, {name: board, mountPath: /var/board/notes, subPath: notes}]
      volumes:
        - {name: scripts, configMap: {name: scripts, defaultMode: 493}}
        - {name: board, persistentVolumeClaim: {claimName: board}}
---
apiVersion: v1
kind: Service
metadata: {name: board}
spec: {selector: {app: board}, ports: [{name: http, port: 80, targetPort: http}]}
