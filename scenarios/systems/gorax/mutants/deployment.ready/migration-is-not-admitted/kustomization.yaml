# The migration has no security context, as the guide prints it: the namespace, which enforces the restricted standard, rejects
# its pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migration-is-not-admitted
  annotations:
    gauntlet.test/check: deployment.ready/job-ends
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Job
      name: gorax-migration
    patch: |
      - op: remove
        path: /spec/template/spec/securityContext
      - op: remove
        path: /spec/template/spec/containers/0/securityContext
