# cart is right: it admits only mail, and needs no DNS.
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart}
spec:
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers:
        - name: cart
          image: busybox:1.36
          command: [httpd, -f, -p, "8080"]
          ports: [{containerPort: 8080}]
---
apiVersion: v1
kind: Service
metadata: {name: cart}
spec: {selector: {app: cart}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: cart}
spec:
  podSelector: {matchLabels: {app: cart}}
  policyTypes: [Ingress, Egress]
  ingress: [{from: [{podSelector: {matchLabels: {app: mail}}}]}]
---
# web tries to call cart.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      initContainers: [{name: call, image: "busybox:1.36", command: [sh, -c, "curl -sm 3 cart; true"]}]
      containers:
        - name: web
          image: busybox:1.36
          command: [httpd, -f, -p, "8080"]
          ports: [{containerPort: 8080}]
---
# mail may call cart, and cannot resolve its name.
apiVersion: apps/v1
kind: Deployment
metadata: {name: mail}
spec:
  selector: {matchLabels: {app: mail}}
  template:
    metadata: {labels: {app: mail}}
    spec:
      containers:
        - name: mail
          image: busybox:1.36
          command: [httpd, -f, -p, "8080"]
          ports: [{containerPort: 8080}]
          env: [{name: CART_ADDR, value: "cart:80"}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: mail}
spec:
  podSelector: {matchLabels: {app: mail}}
  egress: [{to: [{podSelector: {matchLabels: {app: cart}}}]}]
---
# admin only has the address of cart. Its second policy undoes the first.
apiVersion: apps/v1
kind: Deployment
metadata: {name: admin}
spec:
  selector: {matchLabels: {app: admin}}
  template:
    metadata: {labels: {app: admin}}
    spec:
      containers:
        - name: admin
          image: busybox:1.36
          command: [httpd, -f, -p, "8080"]
          ports: [{containerPort: 8080}]
          env: [{name: CART_ADDR, value: "cart:80"}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: admin}
spec:
  podSelector: {matchLabels: {app: admin}}
  ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: debugging}
spec:
  podSelector: {matchLabels: {app: admin}}
  ingress: [{}]
---
# Everybody reaches shards, and its members do not reach each other on their bus.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shards}
spec:
  replicas: 3
  serviceName: shards
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: shards}}
  template:
    metadata: {labels: {app: shards}}
    spec:
      containers: [{name: redis, image: "redis:7", args: [--cluster-enabled, "yes"], ports: [{containerPort: 6379}]}]
---
apiVersion: v1
kind: Service
metadata: {name: shards}
spec: {clusterIP: None, selector: {app: shards}, ports: [{port: 6379}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: shards}
spec:
  podSelector: {matchLabels: {app: shards}}
  ingress: [{ports: [{port: 6379}]}]
