# The API behind its Envoy, with its privileges taken away.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: volundr
  namespace: volundr
spec:
  # Its autoscaler decides.
  replicas: null
  # The PDB does not apply to rollouts; this setting does.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: volundr}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: migrations
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {cpu: 500m, memory: 256Mi}
          securityContext: &unprivileged
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      containers:
        - name: volundr
          # Envoy still sends requests here while it is terminating too.
          lifecycle: &drained {preStop: {sleep: {seconds: 5}}}
          env:
            # Of the Secret that `existingSecret` names.
            - name: GITHUB_TOKEN
              valueFrom: {secretKeyRef: {name: volundr-git, key: github-token}}
          resources:
            requests: {cpu: 200m, memory: 128Mi}
            limits: {cpu: "1", memory: 512Mi}
          securityContext: *unprivileged
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
        - name: envoy
          image: envoyproxy/envoy:v1.40-latest
          args: [--config-path, /etc/envoy/envoy.yaml]
          # It exits immediately on SIGTERM, while clients are still routed to the pod.
          lifecycle: *drained
          ports:
            - {name: envoy, containerPort: 8000}
          # Through Envoy to the API.
          readinessProbe:
            httpGet: {path: /health, port: envoy}
            periodSeconds: 2
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {cpu: 500m, memory: 256Mi}
          securityContext: *unprivileged
          volumeMounts:
            - {name: envoy, mountPath: /etc/envoy, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: envoy
          configMap: {name: volundr-envoy}
