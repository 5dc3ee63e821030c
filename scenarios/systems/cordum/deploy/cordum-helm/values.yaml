global:
  image:
    # The name of each service is appended after a hyphen.
    repository: cordum
    tag: v0.9.7

secrets:
  # Required.
  apiKey: ""
  adminPassword: ""

nats:
  enabled: true
  persistence: {enabled: false, size: 5Gi}
redis:
  enabled: true
  persistence: {enabled: false, size: 5Gi}

# Each replaces the bundled service.
external:
  natsUrl: ""
  redisUrl: ""
  safetyKernelAddr: ""

gateway:
  replicaCount: 1
  env: {apiRateLimitRps: 50, apiRateLimitBurst: 100, userAuthEnabled: false}
  resources: {requests: {cpu: 200m, memory: 256Mi}, limits: {cpu: 1000m, memory: 1Gi}}
scheduler:
  replicaCount: 1
  resources: {requests: {cpu: 150m, memory: 256Mi}, limits: {cpu: 750m, memory: 768Mi}}
safetyKernel:
  replicaCount: 1
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}
workflowEngine:
  replicaCount: 1
  resources: {requests: {cpu: 150m, memory: 256Mi}, limits: {cpu: 750m, memory: 768Mi}}
contextEngine:
  replicaCount: 1
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}
dashboard:
  replicaCount: 1
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}

ingress:
  enabled: false
  className: ""
  annotations: {}
  tls: []
  api: {host: ""}
  dashboard: {host: ""}
