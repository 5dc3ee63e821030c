resources: [../correct]
patches:
  - target: {kind: Deployment, name: worker}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: DEFECT, value: early-ack}
