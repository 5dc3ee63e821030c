# A contract for valkey.yaml that does not know the replica.
overlays: {production: {path: shop.yaml}}
workloads:
  - {name: cart, kind: StatefulSet, namespace: default, labels: {app: cart}, ports: [{name: redis, port: 6379}]}
stores:
  - {name: cart, kind: {redis: {appendOnly: true}}, workload: cart, port: 6379, endpoints: ['cart.default.svc:6379']}
