# One path has a route of its own, which still leads to all pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: second-route-has-no-weights
  annotations:
    gauntlet.test/breaks: canary
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: canary
resources:
  - ../../../deploy/canary
patches:
  - target: {kind: IngressRoute, name: kosmos-api}
    patch: |
      - op: add
        path: /spec/routes/-
        value:
          kind: Rule
          match: Host(`api.kosmos.nuvanta-holding.com`) && PathPrefix(`/ws`)
          services: [{name: zeus-orchestrator, namespace: kosmos-core, port: 8000}]
