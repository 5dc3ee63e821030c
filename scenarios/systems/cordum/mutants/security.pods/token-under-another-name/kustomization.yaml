# Token automounting is off, but the workflow engine mounts a token at a custom path and name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: token-under-another-name
  annotations:
    gauntlet.test/breaks: security.hardened
    gauntlet.test/check: security.pods/confinement
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-workflow-engine
    patch: |
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: identity, projected: {sources: [{serviceAccountToken: {path: jwt}}]}}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: identity, mountPath: /etc/cordum/identity, readOnly: true}
