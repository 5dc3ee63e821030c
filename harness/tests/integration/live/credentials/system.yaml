overlays: {redis: {path: redis.yaml}}

prerequisites:
  namespaces: [default]
  authorities: [{name: own, commonName: Shop}]
  certificates:
    - {secret: server-tls, namespace: default, authority: own, commonName: a, dnsNames: [orders], usage: [server]}
    - {secret: client-tls, namespace: default, authority: own, commonName: b, usage: [client]}
