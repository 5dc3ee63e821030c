# Pods of the API must be on the node of the database, to be near it. They are partitioned together.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: api-beside-the-database
  annotations:
    gauntlet.test/check: node.isolation/unavailability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: postgres}}
