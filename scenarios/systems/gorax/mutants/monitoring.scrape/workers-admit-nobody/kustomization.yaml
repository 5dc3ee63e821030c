# The workers have a policy that denies all ingress, which also blocks Prometheus.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-admit-nobody
  annotations:
    gauntlet.test/breaks: metrics
    gauntlet.test/check: monitoring.scrape/target-scraped
resources:
  - ../../../deploy/production
  - policy.yaml
