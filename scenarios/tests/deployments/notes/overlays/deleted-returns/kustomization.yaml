resources: [../correct]
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: DEFECT, value: deleted-returns}
