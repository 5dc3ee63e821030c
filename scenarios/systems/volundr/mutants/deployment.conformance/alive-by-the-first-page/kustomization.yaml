# The liveness probe asks for / instead of /health.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-by-the-first-page
  annotations:
    gauntlet.test/breaks: api
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: volundr
      spec:
        template:
          spec:
            containers:
              - name: volundr
                livenessProbe:
                  httpGet: {path: /}
