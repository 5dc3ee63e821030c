# The Service of the gateway sends clients to pods that are not ready, so the Ingress has somebody to ask whatever their probes say.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateways-that-are-not-ready-serve
  annotations:
    gauntlet.test/breaks: troubleshooting.gateway
    gauntlet.test/check: troubleshooting.symptoms/symptom-shows
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Service, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/publishNotReadyAddresses
        value: true
