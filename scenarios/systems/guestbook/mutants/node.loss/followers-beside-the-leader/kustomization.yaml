# Followers must be on the node of the leader, to copy from it faster. They are lost with it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: followers-beside-the-leader
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: node.loss/unavailability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: redis-follower}
    patch: |
      - op: replace
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: redis, role: leader}}
