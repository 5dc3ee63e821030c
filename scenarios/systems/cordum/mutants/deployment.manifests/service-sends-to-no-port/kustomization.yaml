# The Service of the dashboard sends to a port that its pods do not have.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: service-sends-to-no-port
  annotations:
    gauntlet.test/breaks: kubernetes.references-resolve
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Service
      name: cordum-dashboard
    patch: |
      - op: replace
        path: /spec/ports/0/targetPort
        value: web
