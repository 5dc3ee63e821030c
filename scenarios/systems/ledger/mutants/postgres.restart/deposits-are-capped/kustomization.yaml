# A trigger created with the database caps every balance and drops the excess: transfers are applied partially.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/check: postgres.restart/transactions-whole
    gauntlet.test/overlay: single
resources:
  - ../../../single
  - cap.yaml
patches:
  - target:
      kind: StatefulSet
      name: postgres-single
    patch: |
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: cap, configMap: {name: postgres-cap}}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: cap, mountPath: /docker-entrypoint-initdb.d}
