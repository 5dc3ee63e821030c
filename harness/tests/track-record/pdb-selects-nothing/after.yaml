# Fixed: each part has a PDB.
apiVersion: apps/v1
kind: Deployment
metadata: {name: gallery-reader}
spec:
  replicas: 2
  selector: {matchLabels: {app: gallery-reader}}
  template:
    metadata: {labels: {app: gallery-reader}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: web
          image: busybox:1.36
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              mkdir -p /tmp/www; echo ok > /tmp/www/index.html
              httpd -f -p 8080 -h /tmp/www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, '5']}}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: gallery-reader}}
---
apiVersion: v1
kind: Service
metadata: {name: gallery-reader}
spec: {selector: {app: gallery-reader}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: gallery-reader}
spec: {selector: {matchLabels: {app: gallery-reader}}, maxUnavailable: 1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gallery-writer}
spec:
  replicas: 2
  selector: {matchLabels: {app: gallery-writer}}
  template:
    metadata: {labels: {app: gallery-writer}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: web
          image: busybox:1.36
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              mkdir -p /tmp/www; echo ok > /tmp/www/index.html
              httpd -f -p 8080 -h /tmp/www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, '5']}}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: gallery-writer}}
---
apiVersion: v1
kind: Service
metadata: {name: gallery-writer}
spec: {selector: {app: gallery-writer}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: gallery-writer}
spec: {selector: {matchLabels: {app: gallery-writer}}, maxUnavailable: 1}
