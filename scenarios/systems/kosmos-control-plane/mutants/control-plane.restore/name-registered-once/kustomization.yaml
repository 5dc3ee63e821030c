# Each pod registers its name, which can be done only once. Replacements have new names; only a restore brings back a pod that
# was deleted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: name-registered-once
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.backup
    gauntlet.test/check: control-plane.restore/steady-state
resources:
  - ../../../cluster
patches:
  - target: {kind: Deployment, name: athena}
    patch: |
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - name: register
            image: busybox:1.36
            command: [sh, -c, 'mkdir "/names/$HOSTNAME"']
            volumeMounts: [{name: names, mountPath: /names}]
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: names, hostPath: {path: /var/lib/athena, type: DirectoryOrCreate}}]
