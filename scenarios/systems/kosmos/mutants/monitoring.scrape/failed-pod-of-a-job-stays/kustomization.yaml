# A Job succeeds at its second attempt, and the failed pod of the first one stays: the alert for failed pods fires.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: failed-pod-of-a-job-stays
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-silent
resources:
  - ../../../deploy/production
  - job.yaml
