# A small shop with an nginx in place of a controller for Ingresses and Gateways, which embedded clusters lack: clients from outside are
# asked to come in by both, over TLS and without.
name: outside
title: A shop that is reached from outside
document: outside.md
packagedPrograms: true
overlays:
  only: {path: deploy, default: true}
  # The proxy shows a certificate for the host, and not the one that the Ingress names.
  other-certificate: {path: other-certificate}
  # The controller does not accept the route, and the proxy answers nevertheless.
  refused-route: {path: refused-route}
  # The controller publishes no address.
  no-address: {path: no-address}
promises:
  - {id: outside, says: Clients from outside are answered, reference: outside.md}
prerequisites:
  namespaces: [outside]
  crds:
    - {path: crds.yaml, from: the Gateway API}
  authorities:
    - {name: edge, commonName: Edge}
  certificates:
    - secret: shop-tls
      namespace: outside
      authority: edge
      commonName: shop.example
      dnsNames: [shop.example, cart.example]
      usage: [server]
      keys: [tls.crt, tls.key]
    - secret: other-tls
      namespace: outside
      authority: edge
      commonName: shop.example
      dnsNames: [shop.example, cart.example]
      usage: [server]
      keys: [tls.crt, tls.key]
images:
  - {name: shop/web, runs: {listener: [8080]}}
workloads:
  - {name: web, kind: Deployment, namespace: outside, labels: {app: web}, replicas: 2, ports: [{name: http, port: 8080}]}
  - name: proxy
    kind: Deployment
    namespace: outside
    labels: {app: proxy}
    ports: [{name: http, port: 8081}, {name: https, port: 8443}]
  - {name: controller, kind: Job, namespace: outside, labels: {app: controller}}
endpoints:
  - {name: ingress-http, service: web, url: 'http://shop.example/', expect: 200, promise: outside}
  - {name: ingress-https, service: web, url: 'https://shop.example/', expect: 200, promise: outside}
  - {name: ingress-http2, service: web, url: 'h2://shop.example/', expect: 200, promise: outside}
  - {name: ingress-websocket, service: web, url: 'wss://shop.example/', promise: outside}
  - {name: ingress-events, service: web, url: 'sses://shop.example/', promise: outside}
  - {name: ingress-grpc, service: web, url: 'grpcs://shop.example:443', promise: outside}
  - {name: gateway-https, service: web, url: 'https://cart.example/', expect: 200, promise: outside}
  # Inside the cluster, whose stubs speak TLS on the same port.
  - {name: inside-https, service: web, url: 'https://web.outside.svc:80/', expect: 200, promise: outside}
steadyState: {within: 2m, completedJobs: [controller]}
