apiVersion: v1
kind: ConfigMap
metadata:
  name: volundr
  namespace: volundr
data:
  CREDENTIAL_STORE: vault
  VAULT_ADDRESS: https://vault.example.com
  SECRET_INJECTION: csi
  CORS_ORIGINS: https://volundr.example.com
  LOG_FORMAT: json
  # Eight replicas and one more during a rollout need 72 connections; PostgreSQL has 97 for ordinary roles by default.
  DATABASE_MAX_POOL_SIZE: "8"
