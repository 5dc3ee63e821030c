# No token is mounted by itself. The workflow engine has one all the same, in a place and under a name of its own.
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
