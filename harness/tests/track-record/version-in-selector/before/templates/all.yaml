# The selector holds the chart's version. It is immutable, so every upgrade is refused.
apiVersion: apps/v1
kind: Deployment
metadata: {name: catalog}
spec:
  replicas: 2
  selector: {matchLabels: {app: catalog, helm.sh/chart: 'shop-{{ .Chart.Version }}'}}
  template:
    metadata: {labels: {app: catalog, helm.sh/chart: 'shop-{{ .Chart.Version }}'}}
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
          labelSelector: {matchLabels: {app: catalog, helm.sh/chart: 'shop-{{ .Chart.Version }}'}}
---
apiVersion: v1
kind: Service
metadata: {name: catalog}
spec: {selector: {app: catalog}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: catalog}
spec: {selector: {matchLabels: {app: catalog, helm.sh/chart: 'shop-{{ .Chart.Version }}'}}, maxUnavailable: 1}
