# The volume is where Debian's Redis has its data. That of the image writes to /data, which is lost with the container.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: volume-beside-the-data
  annotations:
    gauntlet.test/breaks: entries
    gauntlet.test/check: node.loss/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: redis-leader}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/volumeMounts/0/mountPath
        value: /var/lib/redis
