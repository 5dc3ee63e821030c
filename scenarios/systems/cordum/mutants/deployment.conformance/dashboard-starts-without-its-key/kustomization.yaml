# The dashboard starts even without an API key, and then sends unauthenticated requests.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dashboard-starts-without-its-key
  annotations:
    gauntlet.test/breaks: secrets
    gauntlet.test/check: deployment.conformance/secret
resources:
  - ../../../deploy/k8s/production
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-dashboard, namespace: cordum}
      spec:
        template:
          spec:
            containers:
              - name: dashboard
                env: [{name: API_KEY, valueFrom: {secretKeyRef: {name: cordum-api-key, key: API_KEY, optional: true}}}]
