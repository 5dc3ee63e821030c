cordum:
  secrets:
    apiKey: only-for-clusters-of-tests
  nats:
    persistence: {enabled: true}
  redis:
    persistence: {enabled: true}
  ingress:
    enabled: true
    className: nginx
