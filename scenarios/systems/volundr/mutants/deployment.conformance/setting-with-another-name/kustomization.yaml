# The address of the Redis is in a variable that the API does not read: each replica has only its own events.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: setting-with-another-name
  annotations:
    gauntlet.test/breaks: events.shared
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: alternatives
resources:
  - ../../../deploy/alternatives
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: move
        from: /data/EVENTS_URL
        path: /data/EVENT_URL
