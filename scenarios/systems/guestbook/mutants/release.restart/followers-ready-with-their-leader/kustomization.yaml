# Followers are ready while they are connected to the leader. When it restarts, no follower serves reads.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: followers-ready-with-their-leader
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: redis-follower}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe
        value:
          exec: {command: [sh, -c, "redis-cli info replication | grep -q master_link_status:up"]}
          periodSeconds: 1
          failureThreshold: 1
