# The key for Anthropic's API is a plain value, visible with read access to Deployments.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: anthropic-key-in-the-open
  annotations:
    gauntlet.test/breaks: secrets.anthropic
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
                env:
                  - {name: ANTHROPIC_API_KEY, value: a-key, valueFrom: null}
