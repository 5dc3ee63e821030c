# Zeus runs on the node of PostgreSQL, for speed, and has no PDB (finding 17): draining that node stops all three pods at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: zeus-stays-with-its-database
  annotations:
    gauntlet.test/check: drain.nodes/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: zeus-orchestrator}
    patch: |
      {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: zeus-orchestrator}, $patch: delete}
  - target:
      kind: Deployment
      name: zeus-orchestrator
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                namespaces: [kosmos-db]
                labelSelector: {matchLabels: {app: postgres}}
