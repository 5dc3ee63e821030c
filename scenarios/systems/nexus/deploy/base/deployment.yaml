# Nexus Runtime as nexus.md describes its deployment.yaml. Values that the document omits (delays, resources, settings) were
# chosen here.
apiVersion: v1
kind: Namespace
metadata:
  name: nexus-runtime
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: nexus-runtime-config
  namespace: nexus-runtime
data:
  LOG_LEVEL: info
  MAX_INSTANCES: "10"
  CACHE_DIR: /cache
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
spec:
  replicas: 2
  selector:
    matchLabels:
      app: nexus-runtime
  template:
    metadata:
      labels:
        app: nexus-runtime
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "3000"
        prometheus.io/path: /metrics
    spec:
      serviceAccountName: nexus-runtime
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: nexus-runtime
      containers:
        - name: nexus-runtime
          image: nexus-runtime:latest
          ports:
            - name: http
              containerPort: 3000
            - name: websocket
              containerPort: 3001
          envFrom:
            - configMapRef:
                name: nexus-runtime-config
          env:
            - name: JWT_SECRET
              valueFrom:
                secretKeyRef:
                  name: nexus-runtime-secrets
                  key: JWT_SECRET
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {cpu: 500m, memory: 256Mi}
          livenessProbe:
            httpGet: {path: /health, port: http}
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 1
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /health, port: http}
            initialDelaySeconds: 1
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 3
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: cache
              mountPath: /cache
      volumes:
        - name: cache
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
spec:
  selector:
    app: nexus-runtime
  ports:
    - name: http
      port: 3000
      targetPort: http
    - name: websocket
      port: 3001
      targetPort: websocket
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
  annotations:
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
    nginx.ingress.kubernetes.io/websocket-services: nexus-runtime
spec:
  ingressClassName: nginx
  rules:
    - host: nexus-runtime.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: nexus-runtime
                port: {name: http}
          - path: /panels
            pathType: Prefix
            backend:
              service:
                name: nexus-runtime
                port: {name: websocket}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: nexus-runtime
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 70}
    - type: Resource
      resource:
        name: memory
        target: {type: Utilization, averageUtilization: 80}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app: nexus-runtime
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: nexus-runtime
  namespace: nexus-runtime
spec:
  podSelector:
    matchLabels:
      app: nexus-runtime
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ingress-nginx
      ports:
        - {protocol: TCP, port: 3000}
        - {protocol: TCP, port: 3001}
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {protocol: TCP, port: 3000}
  egress:
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              k8s-app: kube-dns
      ports:
        - {protocol: UDP, port: 53}
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
      ports:
        - {protocol: TCP, port: 80}
        - {protocol: TCP, port: 443}
