# yaml-language-server: $schema=../../../experiments/test.schema.json
name: redis
description: >-
  Every pod of Redis and NATS has a certificate that its clients and peers can verify, and serves only those that have a
  valid certificate themselves.
promise: redis.cluster
overlays: [production]
needs: {programs: [openssl, perl]}
impact: read-only
steps:
  - run: {command: [sh, mutual-tls/no-plain-text.sh, redis], timeout: 3m}
  - run: {command: [sh, mutual-tls/server-certificates.sh, redis], timeout: 3m}
  - run: {command: [sh, mutual-tls/client-certificates.sh, redis], timeout: 3m}
---
name: nats
promise: nats.cluster
overlays: [production]
needs: {programs: [openssl, perl]}
impact: read-only
steps:
  - run: {command: [sh, mutual-tls/no-plain-text.sh, nats], timeout: 3m}
  - run: {command: [sh, mutual-tls/server-certificates.sh, nats], timeout: 3m}
  - run: {command: [sh, mutual-tls/client-certificates.sh, nats], timeout: 3m}
---
name: redis-expiry
description: >-
  An expired client certificate is refused. The key of Cordum's CA is not in the cluster, so the servers first get a test
  CA, which issues a current and an expired certificate.
promise: redis.cluster
overlays: [production]
needs: {programs: [openssl, perl]}
impact: data-loss
steps:
  - run: {command: [sh, mutual-tls/add-test-ca.sh, redis]}
  # The kubelet updates a mounted Secret with a delay.
  - run: {command: [sh, mutual-tls/reload-ca.sh, redis], timeout: 3m, retry: true}
  - run: {command: [sh, mutual-tls/expired-certificate.sh, redis], timeout: 3m}
---
name: nats-expiry
promise: nats.cluster
overlays: [production]
needs: {programs: [openssl, perl]}
impact: data-loss
steps:
  - run: {command: [sh, mutual-tls/add-test-ca.sh, nats]}
  - run: {command: [sh, mutual-tls/reload-ca.sh, nats], timeout: 3m, retry: true}
  - run: {command: [sh, mutual-tls/expired-certificate.sh, nats], timeout: 3m}
