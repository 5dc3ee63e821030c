{{- $authority := genCA "board-operator" 3650 }}
{{- $host := printf "board-operator.%s.svc" .Release.Namespace }}
{{- $server := genSignedCert $host nil (list $host) 3650 $authority }}
apiVersion: v1
kind: Secret
metadata:
  name: board-operator
type: kubernetes.io/tls
data:
  ca.crt: {{ $authority.Cert | b64enc }}
  tls.crt: {{ $server.Cert | b64enc }}
  tls.key: {{ $server.Key | b64enc }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: boards.example.com
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Board, plural: boards}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig:
        caBundle: {{ $authority.Cert | b64enc }}
        service: {namespace: {{ .Release.Namespace }}, name: board-operator, port: 9444, path: /convert}
  versions:
    {{- range $version, $field := dict "v1" "replicas" "v1beta1" "size" }}
    - name: {{ $version }}
      served: true
      storage: {{ eq $version "v1" }}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [{{ $field }}]
              properties:
                {{ $field }}: {type: integer}
              x-kubernetes-validations:
                - {rule: self.{{ $field }} >= 2, message: a board needs at least two pods}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
    {{- end }}
