# The Ingress lists two TLS versions, but the controller reads its own ConfigMap, which allows older ones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: controller-takes-old-clients
  annotations:
    gauntlet.test/breaks: ingress.production
    gauntlet.test/check: ingress.routes/tls-versions
resources:
  - ../../../deploy/k8s/production
  - controller.yaml
