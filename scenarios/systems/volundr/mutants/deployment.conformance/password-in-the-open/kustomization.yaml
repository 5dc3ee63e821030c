# The API has the database's password as a plain value. The init container still has it from the Secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: password-in-the-open
  annotations:
    gauntlet.test/breaks: secrets
    gauntlet.test/check: deployment.conformance/secret-values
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
                  - {name: DATABASE_PASSWORD, value: volundr, valueFrom: null}
