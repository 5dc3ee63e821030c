# Starts only if it reaches hosts outside of the cluster: by name, by an alias, and by a subdomain.
apiVersion: v1
kind: Service
metadata: {name: carts}
spec: {type: ExternalName, externalName: carts.db.example.com}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {type: LoadBalancer, selector: {app: shop}, ports: [{port: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: all}
spec:
  podSelector: {}
  ingress: [{ports: [{port: 8080}]}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53}]
    - {to: [{ipBlock: {cidr: 172.20.0.0/24}}], ports: [{port: 6380}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: connect
          image: redis:7
          command: [sh, -ec]
          args:
            - for it in carts.db.example.com carts photos.s3.north.example.com; do redis-cli -h $it -p 6380 ping; done
      containers:
        - name: shop
          image: busybox:1.36
          command: [httpd, -f, -p, "8080"]
          env: [{name: CARTS_URL, value: "redis://carts:6380"}]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
