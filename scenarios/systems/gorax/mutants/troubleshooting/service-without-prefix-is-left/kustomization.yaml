# A Service from before the names had a prefix is still there: an Ingress that names it works, until that Service is deleted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: service-without-prefix-is-left
  annotations:
    gauntlet.test/breaks: troubleshooting.ingress
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - service.yaml
