# The document has Traefik installed by hand and does not say how: Deployment, Service and RBAC were chosen here. It is version 2,
# the last that knows the API group of the route. The route itself and its middlewares are the document's.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: traefik
  namespace: kosmos-ingress
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kosmos-traefik
rules:
  - apiGroups: [""]
    resources: [services, endpoints, secrets]
    verbs: [get, list, watch]
  - apiGroups: [traefik.containo.us, traefik.io]
    resources: ["*"]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kosmos-traefik
subjects:
  - kind: ServiceAccount
    name: traefik
    namespace: kosmos-ingress
roleRef:
  kind: ClusterRole
  name: kosmos-traefik
  apiGroup: rbac.authorization.k8s.io
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: traefik
  namespace: kosmos-ingress
spec:
  replicas: 1
  selector:
    matchLabels:
      app: traefik
  template:
    metadata:
      labels:
        app: traefik
    spec:
      serviceAccountName: traefik
      containers:
        - name: traefik
          image: traefik:v2.11
          args:
            - --entrypoints.websecure.address=:443
            - --ping=true
            - --ping.entrypoint=ping
            - --entrypoints.ping.address=:8082
            - --providers.kubernetescrd=true
            - --certificatesresolvers.letsencrypt.acme.tlschallenge=true
            - --certificatesresolvers.letsencrypt.acme.storage=/data/acme.json
          ports:
            - name: websecure
              containerPort: 443
            - name: ping
              containerPort: 8082
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 300m, memory: 512Mi}
          readinessProbe:
            httpGet: {path: /ping, port: ping}
            periodSeconds: 5
          volumeMounts:
            - name: certificates
              mountPath: /data
      volumes:
        - name: certificates
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: traefik
  namespace: kosmos-ingress
spec:
  type: LoadBalancer
  selector:
    app: traefik
  ports:
    - name: websecure
      port: 443
---
apiVersion: traefik.containo.us/v1alpha1
kind: IngressRoute
metadata:
  name: kosmos-api
  namespace: kosmos-ingress
spec:
  entryPoints: [websecure]
  routes:
    - match: Host(`api.kosmos.nuvanta-holding.com`)
      kind: Rule
      services:
        - name: zeus-orchestrator
          namespace: kosmos-core
          port: 8000
      middlewares:
        - name: rate-limit
        - name: cors-headers
  tls:
    certResolver: letsencrypt
---
apiVersion: traefik.containo.us/v1alpha1
kind: Middleware
metadata:
  name: rate-limit
  namespace: kosmos-ingress
spec:
  rateLimit:
    average: 100
    burst: 200
---
apiVersion: traefik.containo.us/v1alpha1
kind: Middleware
metadata:
  name: cors-headers
  namespace: kosmos-ingress
spec:
  headers:
    accessControlAllowMethods: [GET, POST, PUT, DELETE, OPTIONS]
    accessControlAllowOriginList:
      - https://kosmos.nuvanta-holding.com
    accessControlMaxAge: 100
    addVaryHeader: true
