# The liveness probe requires a leader and tolerates no failure: an election gets the peers killed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: impatient-liveness
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.peer-loss/survivors-keep-running
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe
        value: {httpGet: {path: /healthz, port: monitor}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 1}
      # Until there is a leader for the first time.
      - op: replace
        path: /spec/template/spec/containers/0/startupProbe
        value: {httpGet: {path: /healthz, port: monitor}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 120}
