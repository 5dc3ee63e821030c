# Each server requests 10Gi, which is more than a disk of 10G holds.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pvc-larger-than-the-disk
  annotations:
    gauntlet.test/breaks: size
    gauntlet.test/check: deployment.conformance/volumes
resources:
  - ../../../deploy
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: replace
        path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage
        value: 10Gi
