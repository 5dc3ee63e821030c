# The Git token is a plain value, visible with read access to Deployments.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: git-token-in-the-open
  annotations:
    gauntlet.test/breaks: secrets.git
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
                  - {name: GITHUB_TOKEN, value: a-token, valueFrom: null}
