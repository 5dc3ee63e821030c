- op: replace
  path: /spec/tls/0/hosts
  value: [api.staging.gorax.io, webhooks.staging.gorax.io]
- op: replace
  path: /spec/rules/0/host
  value: api.staging.gorax.io
- op: replace
  path: /spec/rules/1/host
  value: webhooks.staging.gorax.io
- op: replace
  path: /metadata/annotations/nginx.ingress.kubernetes.io~1cors-allow-origin
  value: https://staging.gorax.io
