- op: replace
  path: /spec/tls/0/hosts
  value: [api.dev.gorax.io, webhooks.dev.gorax.io]
- op: replace
  path: /spec/rules/0/host
  value: api.dev.gorax.io
- op: replace
  path: /spec/rules/1/host
  value: webhooks.dev.gorax.io
- op: replace
  path: /metadata/annotations/nginx.ingress.kubernetes.io~1cors-allow-origin
  value: http://localhost:3000
