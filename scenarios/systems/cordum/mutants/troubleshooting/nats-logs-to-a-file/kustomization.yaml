# NATS logs to a file: `kubectl logs` shows no failed handshakes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-logs-to-a-file
  annotations:
    gauntlet.test/breaks: troubleshooting.tls
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: StatefulSet, name: cordum-nats}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value: [-c, /etc/nats/nats.conf, --log, /data/nats.log]
