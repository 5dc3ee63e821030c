# Replaces the emptyDir volume with a PVC.
resources: [../deploy, pvc.yaml]
patches:
  - target: {kind: Deployment, name: notes}
    patch: |
      - op: replace
        path: /spec/template/spec/volumes/0
        value: {name: data, persistentVolumeClaim: {claimName: notes}}
