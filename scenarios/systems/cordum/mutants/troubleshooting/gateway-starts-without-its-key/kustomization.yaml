# The gateway's key is optional: its container is created without it, and the pod's status no longer points to the Secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-starts-without-its-key
  annotations:
    gauntlet.test/breaks: troubleshooting.api-key
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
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
                env:
                  - {name: API_KEY, valueFrom: {secretKeyRef: {optional: true}}}
