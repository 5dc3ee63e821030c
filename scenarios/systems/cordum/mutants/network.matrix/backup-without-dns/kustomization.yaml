# A new egress policy lets the backup reach NATS, and forgets that it has to resolve the servers' names.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: backup-without-dns
  annotations:
    gauntlet.test/breaks: kubernetes.network-policies-enforced
    gauntlet.test/check: network.matrix/as-declared
resources:
  - ../../../deploy/k8s/production
  - policy.yaml
