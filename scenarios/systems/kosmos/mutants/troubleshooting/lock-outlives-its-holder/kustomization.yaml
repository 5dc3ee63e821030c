# The pod of Athena has a sidecar that is ready once it has a lock, in a volume of the pod. A pod that starts again on a node
# that was NotReady finds the lock taken, by itself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: lock-outlives-its-holder
  annotations:
    gauntlet.test/breaks: troubleshooting.node
    gauntlet.test/check: troubleshooting/steady-state
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: athena-knowledge}
    patch: |
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: run, emptyDir: {}}]
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: lock
          image: busybox:1.36
          command: [sh, -c, "mkdir /run/athena/lock && touch /tmp/taken; sleep infinity"]
          readinessProbe: {exec: {command: [test, -f, /tmp/taken]}, periodSeconds: 2}
          volumeMounts: [{name: run, mountPath: /run/athena}]
