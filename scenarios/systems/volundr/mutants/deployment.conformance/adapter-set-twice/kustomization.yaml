# The ConfigMap names the right adapter, and a variable of the container outweighs it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: adapter-set-twice
  annotations:
    gauntlet.test/breaks: authorization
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
                  - {name: AUTHORIZATION_ADAPTER, value: AllowAll}
