# A Job that cleans up after the installation deletes the ServiceAccount of the web servers. Their pods keep running, but no
# new one can be created.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-cleaned-up
  annotations:
    gauntlet.test/check: dns.outage/new-pods-start
namespace: pinboard
resources:
  - ../../../notes
  - clean-up.yaml
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - {op: add, path: /spec/template/spec/serviceAccountName, value: installation}
