# The API looks for its Redis on a port that the Service does not have.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: broker-on-another-port
  annotations:
    gauntlet.test/breaks: events.shared
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: alternatives
resources:
  - ../../../deploy/alternatives
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/EVENTS_URL
        value: redis://events:6380
