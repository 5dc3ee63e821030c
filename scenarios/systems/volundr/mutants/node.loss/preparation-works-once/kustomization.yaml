# An init container makes a directory and fails where there is one. After its node was off, a pod is prepared again, and its files
# are still there.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: node.loss/steady-state
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: any
      spec:
        template:
          spec:
            initContainers:
              - name: directories
                image: busybox:1.36
                command: [mkdir, /tmp/work]
                volumeMounts:
                  - {name: tmp, mountPath: /tmp}
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: tmp, emptyDir: {}}]
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - name: directories
            image: busybox:1.36
            command: [mkdir, /tmp/work]
            volumeMounts: [{name: tmp, mountPath: /tmp}]
