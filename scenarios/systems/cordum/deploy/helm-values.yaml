# The guide's install "with persistence and ingress". A real installation must set a random key.
secrets:
  apiKey: only-for-clusters-of-tests
nats:
  persistence: {enabled: true}
redis:
  persistence: {enabled: true}
ingress:
  enabled: true
  className: nginx
