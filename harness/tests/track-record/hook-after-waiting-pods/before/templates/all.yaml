# The pods wait for the migration, and as a post-install hook the migration waits for the pods. `helm install --wait` never ends.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: stock}
spec:
  replicas: 1
  serviceName: stock
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: stock}}
  template:
    metadata: {labels: {app: stock}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --dir, /data, --appendonly, 'yes', --appendfsync, always]
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [sh, -c, redis-cli ping | grep PONG]}, periodSeconds: 2, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: stock}
spec: {selector: {app: stock}, ports: [{name: redis, port: 6379, targetPort: 6379}], clusterIP: None}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  replicas: 2
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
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
              httpd -f -p 8080 -h /tmp/www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, '5']}}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: orders}}
      initContainers:
        - name: await-schema
          image: redis:7
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              until timeout 3 redis-cli -h "$REDIS_HOST" exists schema | grep -x 1; do sleep 1; done
          env: [{name: REDIS_HOST, value: stock}]
---
apiVersion: v1
kind: Service
metadata: {name: orders}
spec: {selector: {app: orders}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: orders}
spec: {selector: {matchLabels: {app: orders}}, maxUnavailable: 1}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, annotations: {helm.sh/hook: 'post-install,post-upgrade'}}
spec:
  backoffLimit: 1
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 5
      containers:
        - name: migrate
          image: redis:7
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              until timeout 3 redis-cli -h "$REDIS_HOST" set schema "$SCHEMA" | grep OK; do sleep 1; done
          env: [{name: REDIS_HOST, value: stock}, {name: SCHEMA, value: '{{ .Chart.Version }}'}]
