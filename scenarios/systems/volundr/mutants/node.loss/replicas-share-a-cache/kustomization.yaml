# Replicas share a cache on the disk of a node, so wherever the first one is, the others are.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: node.loss/unavailability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: HorizontalPodAutoscaler, name: volundr}
    patch: |
      - op: replace
        path: /spec/minReplicas
        value: 3
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: replace
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: volundr}}
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: cache
          hostPath: {path: /var/cache/volundr, type: DirectoryOrCreate}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: cache, mountPath: /cache}
