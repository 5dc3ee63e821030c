# web never starts: a policy drops one call, another has the wrong port, a name has no Service, and it has no role.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: busybox:1.36
          command: [sh, -c]
          args:
            - |
              cd /var/run/secrets/kubernetes.io/serviceaccount
              curl -sf --cacert ca.crt --oauth2-bearer "$(cat token)" https://kubernetes.default.svc/api/v1/namespaces/shop/pods
              for round in 1 2 3; do
                for peer in cart.shop cart:81 baskets; do curl -sm 1 $peer; done
              done
              exit 1
          readinessProbe: {tcpSocket: {port: 8080}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers: [{name: cart, image: "busybox:1.36", command: [httpd, -f, -p, "8080"]}]
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec: {selector: {app: cart}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  ingress: [{from: [{podSelector: {matchLabels: {app: cart}}}]}]
