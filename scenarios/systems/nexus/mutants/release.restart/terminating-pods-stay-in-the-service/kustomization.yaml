# The program exits immediately on SIGTERM, a sidecar keeps its pod for three more seconds, and the Service publishes pods
# that are not ready: connections go to a closed port meanwhile.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: terminating-pods-stay-in-the-service
  annotations:
    gauntlet.test/check: release.restart/few-requests-fail
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Service, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/publishNotReadyAddresses
        value: true
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: DRAIN_MS, value: "0"}
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: logs
          image: busybox:1.36
          command: [sh, -c, "trap 'sleep 3; exit' TERM; sleep infinity & wait"]
          resources: {requests: {cpu: 10m, memory: 16Mi}}
