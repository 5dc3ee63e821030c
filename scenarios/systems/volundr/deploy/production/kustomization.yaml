# All groups of the checklist. Where it offers a choice: simple roles, Vault, and sticky sessions for streams.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - ../database
  - ../sessions
  - envoy.yaml
  - session-routes.yaml
  - scaling.yaml
  - network.yaml
  - claims-policy.yaml
patches:
  - path: api.yaml
  - path: settings.yaml
  - path: sessions.yaml
    target: {kind: Deployment, name: session-.*}
  # All API requests go through its Envoy.
  - target: {kind: Service, name: volundr}
    patch: |
      - op: replace
        path: /spec/ports
        value: [{name: http, port: 8000, targetPort: envoy}]
  # Streams come from the memory of one replica, so a client stays with the one that it began with.
  - target: {kind: Ingress, name: volundr}
    patch: |
      - op: add
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1affinity
        value: cookie
      - op: add
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1session-cookie-name
        value: volundr-replica
