# Token automounting is off, but the workflow engine mounts a token explicitly.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: token-by-way-of-a-volume
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-workflow-engine
    patch: |
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: api-access, projected: {sources: [{serviceAccountToken: {path: token}}]}}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
