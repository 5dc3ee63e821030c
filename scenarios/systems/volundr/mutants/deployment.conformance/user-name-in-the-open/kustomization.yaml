# The API has the database's user name as a plain value. Only the password comes from the Secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: user-name-in-the-open
  annotations:
    gauntlet.test/breaks: secrets.database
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
                  - {name: DATABASE_USERNAME, value: volundr, valueFrom: null}
