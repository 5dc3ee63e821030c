apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: cordum-nats-backup-egress, namespace: cordum}
spec:
  podSelector: {matchLabels: {app: nats-backup}}
  policyTypes: [Egress]
  egress:
    - to: [{podSelector: {matchLabels: {app: nats}}}]
      ports: [{port: 4222}]
