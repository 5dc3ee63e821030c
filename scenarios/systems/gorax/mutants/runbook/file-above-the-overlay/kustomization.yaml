# The overlay names the database's file instead of its directory. The objects are the same, but `kubectl apply -k` refuses
# files above the overlay.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: file-above-the-overlay
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: runbook/step-passes
    gauntlet.test/overlay: staging
    gauntlet.test/load-restrictor: LoadRestrictionsNone
namespace: gorax-staging
resources:
  - ../../../deploy/kubernetes/overlays/staging
  - ../../../deploy/postgres/postgres.yaml
