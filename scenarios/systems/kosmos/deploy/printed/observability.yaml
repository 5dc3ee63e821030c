# The diagram names these five, and the port of Prometheus; everything else was chosen here. Their limits take less than half of
# the namespace's quota: pods on an unreachable node still count while their replacements start.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: prometheus
  namespace: kosmos-observability
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      app: prometheus
  template:
    metadata:
      labels:
        app: prometheus
    spec:
      containers:
        - name: prometheus
          image: prom/prometheus:v2.53.4
          ports:
            - name: web
              containerPort: 9090
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {cpu: 300m, memory: 640Mi}
          readinessProbe:
            httpGet: {path: /-/ready, port: web}
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: prometheus
  namespace: kosmos-observability
spec:
  selector:
    app: prometheus
  ports:
    - name: web
      port: 9090
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: grafana
  namespace: kosmos-observability
spec:
  replicas: 1
  selector:
    matchLabels:
      app: grafana
  template:
    metadata:
      labels:
        app: grafana
    spec:
      containers:
        - name: grafana
          image: grafana/grafana:11.6.0
          ports:
            - name: web
              containerPort: 3000
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: 150m, memory: 192Mi}
          readinessProbe:
            httpGet: {path: /api/health, port: web}
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: grafana
  namespace: kosmos-observability
spec:
  selector:
    app: grafana
  ports:
    - name: web
      port: 3000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: loki
  namespace: kosmos-observability
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      app: loki
  template:
    metadata:
      labels:
        app: loki
    spec:
      containers:
        - name: loki
          image: grafana/loki:3.4.2
          ports:
            - name: http
              containerPort: 3100
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: 150m, memory: 320Mi}
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: loki
  namespace: kosmos-observability
spec:
  selector:
    app: loki
  ports:
    - name: http
      port: 3100
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: jaeger
  namespace: kosmos-observability
spec:
  replicas: 1
  selector:
    matchLabels:
      app: jaeger
  template:
    metadata:
      labels:
        app: jaeger
    spec:
      containers:
        - name: jaeger
          image: jaegertracing/all-in-one:1.67.0
          ports:
            - name: query
              containerPort: 16686
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: 150m, memory: 256Mi}
          readinessProbe:
            httpGet: {path: /, port: query}
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: jaeger
  namespace: kosmos-observability
spec:
  selector:
    app: jaeger
  ports:
    - name: query
      port: 16686
---
apiVersion: v1
kind: Secret
metadata:
  name: langfuse-settings
  namespace: kosmos-observability
stringData:
  DATABASE_URL: postgresql://postgres:only-for-tests@postgres.kosmos-db.svc:5432/postgres
  NEXTAUTH_URL: http://langfuse.kosmos-observability.svc:3000
  NEXTAUTH_SECRET: only-for-tests
  SALT: only-for-tests
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: langfuse
  namespace: kosmos-observability
spec:
  replicas: 1
  selector:
    matchLabels:
      app: langfuse
  template:
    metadata:
      labels:
        app: langfuse
    spec:
      containers:
        - name: langfuse
          image: langfuse/langfuse:2
          ports:
            - name: web
              containerPort: 3000
          envFrom:
            - secretRef: {name: langfuse-settings}
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {cpu: 200m, memory: 512Mi}
          readinessProbe:
            httpGet: {path: /api/public/health, port: web}
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: langfuse
  namespace: kosmos-observability
spec:
  selector:
    app: langfuse
  ports:
    - name: web
      port: 3000
