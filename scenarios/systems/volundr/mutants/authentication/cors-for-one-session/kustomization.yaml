# One route gets a policy for CORS. It replaces the gateway's policy, so that route needs no token.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: cors-for-one-session
  annotations:
    gauntlet.test/breaks: tokens.sessions
    gauntlet.test/check: authentication/step-passes
resources:
  - ../../../deploy/production
  - policy.yaml
