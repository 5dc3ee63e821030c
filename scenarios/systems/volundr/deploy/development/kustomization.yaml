# Volundr for local development: the base, without users, certificates or anything that keeps sessions apart. Lines
# of the checklist that it does not meet stand in the contract as accepted failures, each with its reason.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - ../database
  - ../sessions
patches:
  - path: settings.yaml
  # Plain HTTP.
  - target: {kind: Ingress, name: volundr}
    patch: |
      - op: remove
        path: /spec/tls
