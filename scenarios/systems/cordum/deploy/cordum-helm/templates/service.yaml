{{- $all := dict "cordum-dashboard" (dict "http" 8080) }}
{{- range $name, $service := include "cordum.controlPlane" . | fromYaml }}
{{- $_ := set $all (print "cordum-" $name) $service.ports }}
{{- end }}
{{- if include "cordum.hasNats" . }}{{ $_ := set $all "nats" (dict "client" 4222) }}{{ end }}
{{- if include "cordum.hasRedis" . }}{{ $_ := set $all "redis" (dict "client" 6379) }}{{ end }}
{{- range $name, $ports := $all }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "cordum.metadata" $name | nindent 2 }}
spec:
  selector: {app: {{ $name }}}
  ports:
    {{- range $port, $number := $ports }}
    - {name: {{ $port }}, port: {{ $number }}, targetPort: {{ $port }}}
    {{- end }}
{{- end }}
