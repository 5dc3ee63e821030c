apiVersion: v1
kind: ConfigMap
metadata:
  name: volundr
  namespace: volundr
data:
  IDENTITY_ADAPTER: AllowAll
  AUTHORIZATION_ADAPTER: AllowAll
  CREDENTIAL_STORE: memory
  SECRET_INJECTION: memory
  CORS_ORIGINS: "*"
  LOG_FORMAT: text
  DATABASE_MAX_POOL_SIZE: "20"
