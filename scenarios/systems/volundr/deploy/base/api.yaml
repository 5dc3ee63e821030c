# Names, ports and the spelling of settings were chosen here; the checklist has the adapters, the two Secrets, the migrations in
# an init container and the path of the probes.
apiVersion: v1
kind: Namespace
metadata:
  name: volundr
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: volundr
  namespace: volundr
---
# The API creates the objects of a session.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: volundr
  namespace: volundr
rules:
  - apiGroups: [""]
    resources: [services, persistentvolumeclaims]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, list, watch, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: volundr
  namespace: volundr
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: volundr
subjects:
  - kind: ServiceAccount
    name: volundr
    namespace: volundr
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: volundr
  namespace: volundr
data:
  IDENTITY_ADAPTER: EnvoyHeaderIdentityAdapter
  AUTHORIZATION_ADAPTER: SimpleRoleAuthorizationAdapter
  DATABASE_HOST: postgres
  DATABASE_PORT: "5432"
  DATABASE_NAME: volundr
  SESSION_STORAGE_CLASS: shared-files
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: volundr
  namespace: volundr
spec:
  replicas: 1
  selector:
    matchLabels: {app: volundr}
  template:
    metadata:
      labels: {app: volundr}
    spec:
      serviceAccountName: volundr
      initContainers:
        - name: migrations
          image: volundr-migrations:latest
          envFrom:
            - configMapRef: {name: volundr}
          env:
            - name: DATABASE_USERNAME
              valueFrom: {secretKeyRef: {name: volundr-db, key: username}}
            - name: DATABASE_PASSWORD
              valueFrom: {secretKeyRef: {name: volundr-db, key: password}}
            - name: DATABASE_URL
              value: postgresql://$(DATABASE_USERNAME):$(DATABASE_PASSWORD)@postgres:5432/volundr
      containers:
        - name: volundr
          image: volundr-api:latest
          ports:
            - {name: http, containerPort: 8080}
          envFrom:
            - configMapRef: {name: volundr}
          env:
            - name: DATABASE_USERNAME
              valueFrom: {secretKeyRef: {name: volundr-db, key: username}}
            - name: DATABASE_PASSWORD
              valueFrom: {secretKeyRef: {name: volundr-db, key: password}}
            - name: ANTHROPIC_API_KEY
              valueFrom: {secretKeyRef: {name: volundr-anthropic-api, key: api-key}}
          readinessProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /health, port: http}
            initialDelaySeconds: 5
            periodSeconds: 10
---
apiVersion: v1
kind: Service
metadata:
  name: volundr
  namespace: volundr
spec:
  selector: {app: volundr}
  ports:
    - {name: http, port: 8080, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: volundr
  namespace: volundr
  annotations:
    # Streams of session states stay open for long.
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
spec:
  ingressClassName: nginx
  tls:
    - hosts: [volundr.example.com]
      secretName: volundr-tls
  rules:
    - host: volundr.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: volundr
                port: {name: http}
