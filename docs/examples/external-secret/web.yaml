# The Deployment reads the key `token`, but the ExternalSecret only writes `api-token`.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: payments}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  data:
    - secretKey: api-token
      remoteRef: {key: shop/payments}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: busybox:1.36
          command: [sh, -c, "trap 'exit 0' TERM; httpd -f -p 8080 & wait"]
          env:
            - name: PAYMENTS_TOKEN
              valueFrom: {secretKeyRef: {name: payments, key: token}}
