# The release that `after` is rolled out over.
apiVersion: v1
kind: ConfigMap
metadata: {name: banner}
data: {text: '{{ .Values.banner }}'}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: footer}
data: {text: '{{ .Values.footer }}'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: lobby}
spec:
  replicas: 2
  selector: {matchLabels: {app: lobby}}
  template:
    metadata:
      labels: {app: lobby}
      annotations:
        checksum/banner: '{{ sha256sum .Values.banner }}'
        checksum/footer: '{{ sha256sum .Values.footer }}'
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
              mkdir -p /tmp/www; cat /config/text /custom/footer > /tmp/www/index.html
              httpd -f -p 8080 -h /tmp/www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, '5']}}}
          volumeMounts: [{name: banner, mountPath: /config}, {name: footer, mountPath: /custom/footer, subPath: text}]
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: lobby}}
      volumes: [{name: banner, configMap: {name: banner}}, {name: footer, configMap: {name: footer}}]
---
apiVersion: v1
kind: Service
metadata: {name: lobby}
spec: {selector: {app: lobby}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: lobby}
spec: {selector: {matchLabels: {app: lobby}}, maxUnavailable: 1}
