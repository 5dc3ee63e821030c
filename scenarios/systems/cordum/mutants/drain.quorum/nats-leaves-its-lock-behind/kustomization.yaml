# An init container of NATS takes a lock on the PVC, which nothing releases: an evicted server never starts again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-leaves-its-lock-behind
  annotations:
    gauntlet.test/breaks: nats.quorum
    gauntlet.test/check: drain.quorum/evicted-pods-return
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: StatefulSet, name: cordum-nats}
    patch: |
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - name: lock
            image: busybox
            command: [mkdir, /data/lock]
            volumeMounts: [{name: data, mountPath: /data}]
