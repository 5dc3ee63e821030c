# Everything a minimal Cordum needs, for development and staging:
#   kubectl create namespace cordum
#   kubectl create secret generic cordum-api-key --namespace cordum --from-literal=API_KEY="$(openssl rand -hex 32)"
#   kubectl apply -f base.yaml
---
apiVersion: v1
kind: Namespace
metadata:
  name: cordum
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cordum
  namespace: cordum
automountServiceAccountToken: false
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: cordum-quota
  namespace: cordum
spec:
  hard:
    requests.cpu: "8"
    limits.cpu: "16"
    requests.memory: 8Gi
    limits.memory: 16Gi
    pods: "50"
    services: "20"
    persistentvolumeclaims: "10"
---
apiVersion: v1
kind: LimitRange
metadata:
  name: cordum-limits
  namespace: cordum
spec:
  limits:
    - type: Container
      defaultRequest:
        cpu: 100m
        memory: 128Mi
      default:
        cpu: 500m
        memory: 256Mi
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-pools
  namespace: cordum
data:
  pools.yaml: |
    topics:
      job.default: default
      job.batch: batch
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-timeouts
  namespace: cordum
data:
  timeouts.yaml: |
    dispatch_timeout_seconds: 30
    running_timeout_seconds: 60
    reconciler_interval_seconds: 5
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-nats-config
  namespace: cordum
data:
  nats.conf: |
    port: 4222
    jetstream {
      store_dir: /data/jetstream
      sync_interval: "1s"
    }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-safety
  namespace: cordum
data:
  safety.yaml: |
    default: allow
    rules:
      - topic: job.forbidden
        decision: deny
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nats
  namespace: cordum
  labels:
    app: nats
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: nats
  template:
    metadata:
      labels:
        app: nats
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: nats
          image: nats:2.12
          args: ["-c", "/etc/nats/nats.conf"]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: client
              containerPort: 4222
          volumeMounts:
            - name: config
              mountPath: /etc/nats
              readOnly: true
            - name: data
              mountPath: /data
          readinessProbe:
            tcpSocket:
              port: client
            periodSeconds: 5
          livenessProbe:
            tcpSocket:
              port: client
            initialDelaySeconds: 10
            periodSeconds: 10
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              cpu: 500m
              memory: 512Mi
      volumes:
        - name: config
          configMap:
            name: cordum-nats-config
        - name: data
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: nats
  namespace: cordum
spec:
  selector:
    app: nats
  ports:
    - name: client
      port: 4222
      targetPort: client
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redis
  namespace: cordum
  labels:
    app: redis
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: redis
  template:
    metadata:
      labels:
        app: redis
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: redis
          image: redis:7.2
          args: ["redis-server", "--dir", "/data", "--appendonly", "yes"]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: redis
              containerPort: 6379
          volumeMounts:
            - name: data
              mountPath: /data
          readinessProbe:
            tcpSocket:
              port: redis
            periodSeconds: 5
          livenessProbe:
            tcpSocket:
              port: redis
            initialDelaySeconds: 10
            periodSeconds: 10
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              cpu: 500m
              memory: 512Mi
      volumes:
        - name: data
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: redis
  namespace: cordum
spec:
  selector:
    app: redis
  ports:
    - name: redis
      port: 6379
      targetPort: redis
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cordum-context-engine
  namespace: cordum
  labels:
    app: cordum-context-engine
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: cordum-context-engine
  template:
    metadata:
      labels:
        app: cordum-context-engine
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: context-engine
          image: cordum-context-engine:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: grpc
              containerPort: 50070
          env:
            - name: REDIS_URL
              value: redis://redis:6379
          readinessProbe:
            grpc:
              port: 50070
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            grpc:
              port: 50070
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              cpu: 500m
              memory: 512Mi
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-context-engine
  namespace: cordum
spec:
  selector:
    app: cordum-context-engine
  ports:
    - name: grpc
      port: 50070
      targetPort: grpc
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cordum-safety-kernel
  namespace: cordum
  labels:
    app: cordum-safety-kernel
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: cordum-safety-kernel
  template:
    metadata:
      labels:
        app: cordum-safety-kernel
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: safety-kernel
          image: cordum-safety-kernel:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: grpc
              containerPort: 50051
          env:
            - name: NATS_URL
              value: nats://nats:4222
            - name: REDIS_URL
              value: redis://redis:6379
          volumeMounts:
            - name: safety
              mountPath: /etc/cordum/safety.yaml
              subPath: safety.yaml
              readOnly: true
          readinessProbe:
            grpc:
              port: 50051
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            grpc:
              port: 50051
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              cpu: 500m
              memory: 512Mi
      volumes:
        - name: safety
          configMap:
            name: cordum-safety
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-safety-kernel
  namespace: cordum
spec:
  selector:
    app: cordum-safety-kernel
  ports:
    - name: grpc
      port: 50051
      targetPort: grpc
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cordum-scheduler
  namespace: cordum
  labels:
    app: cordum-scheduler
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: cordum-scheduler
  template:
    metadata:
      labels:
        app: cordum-scheduler
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: scheduler
          image: cordum-scheduler:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: metrics
              containerPort: 9090
          env:
            - name: NATS_URL
              value: nats://nats:4222
            - name: REDIS_URL
              value: redis://redis:6379
            - name: SAFETY_KERNEL_ADDR
              value: cordum-safety-kernel:50051
          volumeMounts:
            - name: pools
              mountPath: /etc/cordum/pools.yaml
              subPath: pools.yaml
              readOnly: true
            - name: timeouts
              mountPath: /etc/cordum/timeouts.yaml
              subPath: timeouts.yaml
              readOnly: true
          readinessProbe:
            httpGet:
              path: /metrics
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /metrics
              port: metrics
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 150m
              memory: 256Mi
            limits:
              cpu: 750m
              memory: 768Mi
      volumes:
        - name: pools
          configMap:
            name: cordum-pools
        - name: timeouts
          configMap:
            name: cordum-timeouts
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-scheduler
  namespace: cordum
spec:
  selector:
    app: cordum-scheduler
  ports:
    - name: metrics
      port: 9090
      targetPort: metrics
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cordum-api-gateway
  namespace: cordum
  labels:
    app: cordum-api-gateway
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: cordum-api-gateway
  template:
    metadata:
      labels:
        app: cordum-api-gateway
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: api-gateway
          image: cordum-api-gateway:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: grpc
              containerPort: 8080
            - name: http
              containerPort: 8081
            - name: metrics
              containerPort: 9092
          env:
            - name: NATS_URL
              value: nats://nats:4222
            - name: REDIS_URL
              value: redis://redis:6379
            - name: SAFETY_KERNEL_ADDR
              value: cordum-safety-kernel:50051
            - name: API_KEY
              valueFrom:
                secretKeyRef:
                  name: cordum-api-key
                  key: API_KEY
            - name: CORDUM_ADMIN_USERNAME
              valueFrom:
                secretKeyRef:
                  name: cordum-admin-creds
                  key: CORDUM_ADMIN_USERNAME
                  optional: true
            - name: CORDUM_ADMIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: cordum-admin-creds
                  key: CORDUM_ADMIN_PASSWORD
                  optional: true
            - name: CORDUM_ADMIN_EMAIL
              valueFrom:
                secretKeyRef:
                  name: cordum-admin-creds
                  key: CORDUM_ADMIN_EMAIL
                  optional: true
          volumeMounts:
            - name: pools
              mountPath: /etc/cordum/pools.yaml
              subPath: pools.yaml
              readOnly: true
          readinessProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /health
              port: http
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 200m
              memory: 256Mi
            limits:
              cpu: 1000m
              memory: 1Gi
      volumes:
        - name: pools
          configMap:
            name: cordum-pools
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-api-gateway
  namespace: cordum
spec:
  selector:
    app: cordum-api-gateway
  ports:
    - name: grpc
      port: 8080
      targetPort: grpc
    - name: http
      port: 8081
      targetPort: http
    - name: metrics
      port: 9092
      targetPort: metrics
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cordum-workflow-engine
  namespace: cordum
  labels:
    app: cordum-workflow-engine
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: cordum-workflow-engine
  template:
    metadata:
      labels:
        app: cordum-workflow-engine
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: workflow-engine
          image: cordum-workflow-engine:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: http
              containerPort: 9093
          env:
            - name: NATS_URL
              value: nats://nats:4222
            - name: REDIS_URL
              value: redis://redis:6379
          volumeMounts:
            - name: timeouts
              mountPath: /etc/cordum/timeouts.yaml
              subPath: timeouts.yaml
              readOnly: true
          readinessProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /health
              port: http
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 150m
              memory: 256Mi
            limits:
              cpu: 750m
              memory: 768Mi
      volumes:
        - name: timeouts
          configMap:
            name: cordum-timeouts
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-workflow-engine
  namespace: cordum
spec:
  selector:
    app: cordum-workflow-engine
  ports:
    - name: http
      port: 9093
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cordum-dashboard
  namespace: cordum
  labels:
    app: cordum-dashboard
    app.kubernetes.io/part-of: cordum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: cordum-dashboard
  template:
    metadata:
      labels:
        app: cordum-dashboard
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: dashboard
          image: cordum-dashboard:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
          ports:
            - name: http
              containerPort: 8080
          env:
            - name: GATEWAY_URL
              value: http://cordum-api-gateway:8081
            - name: API_KEY
              valueFrom:
                secretKeyRef:
                  name: cordum-api-key
                  key: API_KEY
          readinessProbe:
            httpGet:
              path: /
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /
              port: http
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              cpu: 500m
              memory: 512Mi
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-dashboard
  namespace: cordum
spec:
  selector:
    app: cordum-dashboard
  ports:
    - name: http
      port: 8080
      targetPort: http
