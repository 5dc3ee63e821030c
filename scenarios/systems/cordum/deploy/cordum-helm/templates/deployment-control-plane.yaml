{{- range $name, $service := include "cordum.controlPlane" . | fromYaml }}
{{- $values := index $.Values $service.values }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "cordum.metadata" (print "cordum-" $name) | nindent 2 }}
spec:
  replicas: {{ $values.replicaCount }}
  selector: {matchLabels: {app: cordum-{{ $name }}}}
  template:
    metadata: {labels: {app: cordum-{{ $name }}, app.kubernetes.io/part-of: cordum}}
    spec:
      {{- include "cordum.pod" 65532 | nindent 6 }}
      containers:
        - name: {{ $name }}
          image: {{ $.Values.global.image.repository }}-{{ $name }}:{{ $.Values.global.image.tag }}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false}
          ports:
            {{- range $port, $number := $service.ports }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
          env:
            - {name: NATS_URL, value: {{ $.Values.external.natsUrl | default "nats://nats:4222" | quote }}}
            - {name: REDIS_URL, value: {{ $.Values.external.redisUrl | default "redis://redis:6379" | quote }}}
            - {name: SAFETY_KERNEL_ADDR, value: {{ $.Values.external.safetyKernelAddr | default "cordum-safety-kernel:50051" | quote }}}
            {{- if eq $name "api-gateway" }}
            - {name: API_KEY, valueFrom: {secretKeyRef: {name: cordum-secrets, key: API_KEY}}}
            - {name: CORDUM_ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: cordum-secrets, key: CORDUM_ADMIN_PASSWORD, optional: true}}}
            - {name: API_RATE_LIMIT_RPS, value: {{ quote $values.env.apiRateLimitRps }}}
            - {name: API_RATE_LIMIT_BURST, value: {{ quote $values.env.apiRateLimitBurst }}}
            - {name: CORDUM_USER_AUTH_ENABLED, value: {{ quote $values.env.userAuthEnabled }}}
            {{- end }}
          {{- include "cordum.probes" $service.probe | nindent 10 }}
          resources: {{ toJson $values.resources }}
      {{- if $service.files }}
          volumeMounts:
            {{- range $service.files }}
            - {name: config, mountPath: /etc/cordum/{{ . }}, subPath: {{ . }}, readOnly: true}
            {{- end }}
      volumes: [{name: config, configMap: {name: cordum-config}}]
      {{- end }}
{{- end }}
{{- if include "cordum.hasNats" . }}
{{- $nats := dict "name" "nats" "image" "nats:2.12" "user" 1000 "port" 4222 "configMap" "cordum-nats-config" }}
{{ include "cordum.store" (merge $nats (dict "args" (list "-c" "/etc/nats/nats.conf") "persistence" .Values.nats.persistence)) }}
{{- end }}
{{- if include "cordum.hasRedis" . }}
{{- $redis := dict "name" "redis" "image" "redis:7.2" "user" 999 "port" 6379 "persistence" .Values.redis.persistence }}
{{ include "cordum.store" (merge $redis (dict "args" (list "redis-server" "--dir" "/data" "--appendonly" "yes"))) }}
{{- end }}
