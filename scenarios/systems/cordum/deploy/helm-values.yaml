# The guide's install "with persistence and ingress". Whoever installs it for use gives a random key.
secrets:
  apiKey: only-for-clusters-of-tests
nats:
  persistence: {enabled: true}
redis:
  persistence: {enabled: true}
ingress:
  enabled: true
  className: nginx
