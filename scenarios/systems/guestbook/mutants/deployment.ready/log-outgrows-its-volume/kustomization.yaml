# A sidecar writes a log to a volume with a size limit and never rotates it: the node evicts each pod after half a minute, and its
# successor is ready at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: log-outgrows-its-volume
  annotations:
    gauntlet.test/check: deployment.ready/pods-stay
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: frontend}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: log
          image: busybox:1.36
          command: [sh, -c, "while sleep 1; do head -c 35000 /dev/zero >> /logs/access.log; done"]
          volumeMounts: [{name: logs, mountPath: /logs}]
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: logs, emptyDir: {sizeLimit: 1Mi}}]
