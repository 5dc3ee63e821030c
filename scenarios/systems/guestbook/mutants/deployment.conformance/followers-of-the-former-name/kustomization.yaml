# Followers look for the leader under the name that it had in older releases of the tutorial. They run, are ready, and have no
# entries.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: followers-of-the-former-name
  annotations:
    gauntlet.test/breaks: followers
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: redis-follower}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/2
        value: redis-master
