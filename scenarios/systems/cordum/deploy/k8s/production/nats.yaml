apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-nats-cluster-config
  namespace: cordum
data:
  nats.conf: |
    port: 4222
    http: 8222
    server_name: $POD_NAME
    client_advertise: $NATS_CLIENT_ADVERTISE
    jetstream {
      store_dir: /data/jetstream
      sync_interval: "1s"
    }
    tls {
      cert_file: /etc/nats/tls/tls.crt
      key_file: /etc/nats/tls/tls.key
      ca_file: /etc/nats/tls/ca.crt
      verify: true
    }
    cluster {
      name: cordum
      port: 6222
      routes = [
        nats://cordum-nats-0.cordum-nats.cordum.svc:6222
        nats://cordum-nats-1.cordum-nats.cordum.svc:6222
        nats://cordum-nats-2.cordum-nats.cordum.svc:6222
      ]
      tls {
        cert_file: /etc/nats/tls/tls.crt
        key_file: /etc/nats/tls/tls.key
        ca_file: /etc/nats/tls/ca.crt
        verify: true
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-nats
  namespace: cordum
  labels:
    app: nats
spec:
  clusterIP: None
  # Peers must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector:
    app: nats
  ports:
    - name: client
      port: 4222
      targetPort: client
    - name: cluster
      port: 6222
      targetPort: cluster
    - name: monitor
      port: 8222
      targetPort: monitor
---
apiVersion: v1
kind: Service
metadata:
  name: cordum-nats-monitor
  namespace: cordum
  labels:
    app: nats-monitor
spec:
  selector:
    app: nats
  ports:
    - name: monitor
      port: 8222
      targetPort: monitor
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cordum-nats
  namespace: cordum
  labels:
    app: nats
    app.kubernetes.io/part-of: cordum
spec:
  serviceName: cordum-nats
  replicas: 3
  # The first peer is not ready before a second one is there.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: nats
  template:
    metadata:
      labels:
        app: nats
        app.kubernetes.io/part-of: cordum
    spec:
      serviceAccountName: cordum
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: nats
          image: nats:2.12
          args: ["-c", "/etc/nats/nats.conf"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NATS_CLIENT_ADVERTISE
              value: $(POD_NAME).cordum-nats.cordum.svc:4222
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: ["ALL"]
          ports:
            - name: client
              containerPort: 4222
            - name: cluster
              containerPort: 6222
            - name: monitor
              containerPort: 8222
          volumeMounts:
            - name: config
              mountPath: /etc/nats/nats.conf
              subPath: nats.conf
              readOnly: true
            - name: tls
              mountPath: /etc/nats/tls
              readOnly: true
            - name: data
              mountPath: /data
          startupProbe:
            tcpSocket:
              port: client
            periodSeconds: 1
            failureThreshold: 60
          readinessProbe:
            httpGet:
              path: /healthz
              port: monitor
            periodSeconds: 5
            timeoutSeconds: 3
            # /healthz fails while any stream or consumer elects a leader, for up to 9 s each (finding 52).
            failureThreshold: 5
          # Without quorum /healthz fails too, and a restart would only make that worse: this probe checks only the process.
          livenessProbe:
            httpGet:
              path: /healthz?js-enabled-only=true
              port: monitor
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              cpu: 500m
              memory: 512Mi
      volumes:
        - name: config
          configMap:
            name: cordum-nats-cluster-config
        - name: tls
          secret:
            secretName: cordum-nats-server-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 20Gi
