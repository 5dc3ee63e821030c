# The Service of the canary leads to a port on which nothing listens. It gets requests only during a release.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: canary-service-has-another-port
  annotations:
    gauntlet.test/breaks: canary
    gauntlet.test/check: release.canary/canary-weights
    gauntlet.test/overlay: canary-standin
resources:
  - ../../../deploy/canary-standin
patches:
  - target: {kind: Service, name: zeus-canary}
    patch: |
      - op: add
        path: /spec/ports/0/targetPort
        value: 8001
