# Affinity where anti-affinity was meant: API and workers seek each other instead of avoiding each other, and all are lost together.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: everybody-on-one-node
  annotations:
    gauntlet.test/check: node.loss/unavailability
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchExpressions:
                    - {key: component, operator: In, values: [api, worker]}
