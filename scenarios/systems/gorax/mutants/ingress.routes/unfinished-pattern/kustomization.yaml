# A path became a pattern and lacks its last parenthesis. The API takes any text.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: unfinished-pattern
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/routes-answer
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Ingress
      name: prod-gorax-ingress
    patch: |
      - op: add
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1use-regex
        value: "true"
      - op: replace
        path: /spec/rules/0/http/paths/0
        value:
          path: /(api|health
          pathType: ImplementationSpecific
          backend: {service: {name: prod-gorax-api, port: {name: http}}}
