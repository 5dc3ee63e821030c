# Nobody has to reach a worker, somebody thought, and gave them a policy that admits nobody. Prometheus has to.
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
