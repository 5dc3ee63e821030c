# The cluster port requires credentials that the routes lack. All servers are ready, and each is alone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: routes-are-refused
  annotations:
    gauntlet.test/overlay: events
    gauntlet.test/check: nats.peer-loss/one-system
resources:
  - ../../../events
configMapGenerator:
  - name: events
    namespace: pinboard
    behavior: replace
    files: [nats.conf]
