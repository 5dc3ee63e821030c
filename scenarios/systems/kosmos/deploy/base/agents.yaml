# Zeus as the document has it. Of Athena it gives the probes, of Hermes and Chronos only that they are there, on port 8000:
# the rest, including all Services, was chosen here. Their port is called `metrics`, as the ServiceMonitor wants it, and has the
# number by which the route and the policy know it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zeus-orchestrator
  namespace: kosmos-core
spec:
  replicas: 3
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: zeus-orchestrator
  template:
    metadata:
      labels:
        app: zeus-orchestrator
    spec:
      serviceAccountName: kosmos-agent
      containers:
        - name: zeus
          image: nuvanta/kosmos-zeus:v2.0.0
          ports:
            - containerPort: 8000
          resources:
            requests: {cpu: 200m, memory: 512Mi}
            limits: {cpu: "1", memory: 2Gi}
          livenessProbe:
            httpGet: {path: /health, port: 8000}
            initialDelaySeconds: 30
            periodSeconds: 10
          readinessProbe:
            httpGet: {path: /ready, port: 8000}
            initialDelaySeconds: 5
            periodSeconds: 5
          env:
            - name: POSTGRES_HOST
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: host}
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: password}
---
apiVersion: v1
kind: Service
metadata:
  name: zeus-orchestrator
  namespace: kosmos-core
  labels:
    app.kubernetes.io/part-of: kosmos
spec:
  selector:
    app: zeus-orchestrator
  ports:
    - name: metrics
      port: 8000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: athena-knowledge
  namespace: kosmos-core
spec:
  replicas: 1
  selector:
    matchLabels:
      app: athena-knowledge
  template:
    metadata:
      labels:
        app: athena-knowledge
    spec:
      serviceAccountName: kosmos-agent
      containers:
        - name: athena
          image: nuvanta/kosmos-athena:v2.0.0
          ports:
            - containerPort: 8000
          env:
            - name: POSTGRES_HOST
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: host}
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: password}
          startupProbe:
            httpGet: {path: /health, port: 8000}
            failureThreshold: 30
            periodSeconds: 10
          livenessProbe:
            httpGet: {path: /health, port: 8000}
            initialDelaySeconds: 45
            periodSeconds: 10
          readinessProbe:
            httpGet: {path: /ready, port: 8000}
            initialDelaySeconds: 5
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: athena-knowledge
  namespace: kosmos-core
  labels:
    app.kubernetes.io/part-of: kosmos
spec:
  selector:
    app: athena-knowledge
  ports:
    - name: metrics
      port: 8000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hermes
  namespace: kosmos-core
spec:
  replicas: 1
  selector:
    matchLabels:
      app: hermes
  template:
    metadata:
      labels:
        app: hermes
    spec:
      serviceAccountName: kosmos-agent
      containers:
        - name: hermes
          image: nuvanta/kosmos-hermes:v2.0.0
          ports:
            - containerPort: 8000
          env:
            - name: POSTGRES_HOST
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: host}
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: password}
          livenessProbe:
            httpGet: {path: /health, port: 8000}
            initialDelaySeconds: 30
            periodSeconds: 10
          readinessProbe:
            httpGet: {path: /ready, port: 8000}
            initialDelaySeconds: 5
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: hermes
  namespace: kosmos-core
  labels:
    app.kubernetes.io/part-of: kosmos
spec:
  selector:
    app: hermes
  ports:
    - name: metrics
      port: 8000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chronos
  namespace: kosmos-core
spec:
  replicas: 1
  selector:
    matchLabels:
      app: chronos
  template:
    metadata:
      labels:
        app: chronos
    spec:
      serviceAccountName: kosmos-agent
      containers:
        - name: chronos
          image: nuvanta/kosmos-chronos:v2.0.0
          ports:
            - containerPort: 8000
          env:
            - name: POSTGRES_HOST
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: host}
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: kosmos-db-credentials, key: password}
          livenessProbe:
            httpGet: {path: /health, port: 8000}
            initialDelaySeconds: 30
            periodSeconds: 10
          readinessProbe:
            httpGet: {path: /ready, port: 8000}
            initialDelaySeconds: 5
            periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: chronos
  namespace: kosmos-core
  labels:
    app.kubernetes.io/part-of: kosmos
spec:
  selector:
    app: chronos
  ports:
    - name: metrics
      port: 8000
