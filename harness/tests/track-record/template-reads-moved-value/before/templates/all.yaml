# With monitoring on, the template reads a value at its former place, and the chart does not render.
apiVersion: apps/v1
kind: Deployment
metadata: {name: status}
spec:
  replicas: 2
  selector: {matchLabels: {app: status}}
  template:
    metadata: {labels: {app: status}}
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
          labelSelector: {matchLabels: {app: status}}
---
apiVersion: v1
kind: Service
metadata: {name: status}
spec: {selector: {app: status}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: status}
spec: {selector: {matchLabels: {app: status}}, maxUnavailable: 1}
---
{{- if .Values.monitoring.enabled }}
apiVersion: v1
kind: Service
metadata: {name: status-metrics, labels: {team: '{{ .Values.scraping.team }}'}}
spec: {selector: {app: status}, ports: [{name: http, port: 80, targetPort: http}]}
{{- end }}
