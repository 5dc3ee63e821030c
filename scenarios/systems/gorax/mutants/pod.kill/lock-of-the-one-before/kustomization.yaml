# The database takes a lock in its volume on start. A killed process leaves the lock behind, and the next one waits forever.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: lock-of-the-one-before
  annotations:
    gauntlet.test/check: pod.kill/steady-state
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - name: lock
            image: busybox:1.36
            command: [mkdir, /var/lib/postgresql/data/lock]
            securityContext:
              allowPrivilegeEscalation: false
              capabilities: {drop: [ALL]}
            volumeMounts:
              - {name: data, mountPath: /var/lib/postgresql/data}
