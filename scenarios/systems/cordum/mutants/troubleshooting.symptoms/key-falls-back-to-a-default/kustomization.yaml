# The gateway has a key of its own where the Secret has none: it never crashes, and takes a key that everybody knows.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: key-falls-back-to-a-default
  annotations:
    gauntlet.test/breaks: troubleshooting.api-key
    gauntlet.test/check: troubleshooting.symptoms/symptom-shows
resources:
  - ../../../deploy/k8s/production
  - defaults.yaml
patches:
  - target: {kind: Deployment, name: cordum-api-gateway}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cordum-api-gateway}
      spec:
        template:
          spec:
            containers:
              - name: api-gateway
                envFrom: [{configMapRef: {name: cordum-defaults}}]
                env: [{name: API_KEY, valueFrom: {secretKeyRef: {name: cordum-api-key, key: API_KEY, optional: true}}}]
