# The release points the database's Service at a closed port. Open connections still work, so all pods stay ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-service-has-another-port
  annotations:
    gauntlet.test/breaks: kubernetes.services-answer
    gauntlet.test/check: release.upgrade/service-recovers
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: postgres}
    patch: |
      - op: replace
        path: /spec/ports/0/targetPort
        value: 5433
  # A release that changes no workload is inconclusive. This change replaces no pod.
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: add
        path: /spec/revisionHistoryLimit
        value: 7
