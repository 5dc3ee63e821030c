# Both gateway pods prefer one node, no PDB holds the second back, and new ones take eight seconds to start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-leaves-at-once
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: drain.nodes/always-a-pod
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-api-gateway
    patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: cordum-api-gateway, namespace: cordum}
  - target:
      kind: Deployment
      name: cordum-api-gateway
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: STARTUP_DELAY_MS, value: "8000"}
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector: {matchLabels: {app: cordum-api-gateway}}
