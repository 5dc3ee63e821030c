# The forum is off, so its Secret is not rendered. The portal still reads it, and its container cannot be created.
apiVersion: apps/v1
kind: Deployment
metadata: {name: portal}
spec:
  replicas: 2
  selector: {matchLabels: {app: portal}}
  template:
    metadata: {labels: {app: portal}}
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
          env:
            - {name: ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: portal, key: password}}}
            - {name: FORUM_PASSWORD, valueFrom: {secretKeyRef: {name: shop-forum, key: password}}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: portal}}
---
apiVersion: v1
kind: Service
metadata: {name: portal}
spec: {selector: {app: portal}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: portal}
spec: {selector: {matchLabels: {app: portal}}, maxUnavailable: 1}
---
apiVersion: v1
kind: Secret
metadata: {name: portal}
stringData: {password: example-only}
---
{{- if .Values.forum.enabled }}
apiVersion: v1
kind: Secret
metadata: {name: shop-forum}
stringData: {password: example-only}
{{- end }}
