# The servers form a cluster, whose routes may not export any subject.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: routes-carry-no-messages
  annotations:
    gauntlet.test/overlay: events
    gauntlet.test/check: nats.peer-loss/messages-delivered
resources:
  - ../../../events
configMapGenerator:
  - name: events
    namespace: pinboard
    behavior: replace
    files: [nats.conf]
