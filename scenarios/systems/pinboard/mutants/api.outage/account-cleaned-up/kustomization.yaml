# The ServiceAccount of the web servers is deleted after the installation, so the pod that is lost before the outage is never
# replaced.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-cleaned-up
  annotations:
    gauntlet.test/check: api.outage/controllers-catch-up
resources:
  - ../../dns.outage/account-cleaned-up
