# The guide expects an external PostgreSQL named `postgres` in the pods' namespace. This one stands in for it; nothing is
# promised about it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - postgres.yaml
