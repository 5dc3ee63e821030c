# The guestbook as the tutorial deploys it, with the mistakes listed in FINDINGS.md. Only the namespace differs: the tutorial
# uses the default one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: guestbook
resources:
  - redis.yaml
  - frontend.yaml
