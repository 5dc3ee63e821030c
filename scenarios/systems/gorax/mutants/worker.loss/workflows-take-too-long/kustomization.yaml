# Workers lease their jobs for a minute, and need 35 s for each.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workflows-take-too-long
  annotations:
    gauntlet.test/breaks: workflows
    gauntlet.test/check: worker.loss/jobs-done
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_DURATION_MS, value: "35000"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_VISIBILITY_MS, value: "60000"}
