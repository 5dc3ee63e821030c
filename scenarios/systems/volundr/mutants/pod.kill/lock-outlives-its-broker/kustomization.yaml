# A broker locks the files of its session. On SIGTERM, it writes for five seconds and unlocks them; killed, it leaves the lock
# behind, and the next broker refuses to start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: lock-outlives-its-broker
  annotations:
    gauntlet.test/check: pod.kill/steady-state
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: lock
          image: busybox:1.36
          command:
            - sh
            - -c
            - |
              mkdir /session/lock || { echo 'the session is in use' >&2; exit 1; }
              trap 'sleep 5; rmdir /session/lock; exit 0' TERM
              while :; do sleep 1; done
          volumeMounts:
            - {name: files, mountPath: /session}
