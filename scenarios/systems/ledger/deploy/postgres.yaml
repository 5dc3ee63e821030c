# Every server, by the name of its pod.
apiVersion: v1
kind: Service
metadata:
  name: postgres-members
  labels: {app: postgres}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: postgres}
  ports:
    - {name: postgres, port: 5432}
    - {name: patroni, port: 8008}
---
# The primary alone.
apiVersion: v1
kind: Service
metadata:
  name: postgres-primary
  labels: {app: postgres}
spec:
  selector: {app: postgres, role: primary}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  serviceName: postgres-members
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: postgres}
  template:
    metadata:
      labels: {app: postgres}
    spec:
      serviceAccountName: postgres
      # Longer than a checkpoint of little data takes.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: postgres}
      containers:
        - name: postgres
          image: patroni:3.0.2
          command: [sh, -c]
          args:
            # A starting pod is not the primary until Patroni labels it.
            # Patroni 3.0 must not be PID 1: it would log from a SIGCHLD handler, which can deadlock.
            - |
              python3 /etc/patroni/role.py on_start replica || exit 1
              patroni /etc/patroni/patroni.yml &
              trap 'kill $!; wait $!; exit $?' TERM
              wait $!
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: PATRONI_NAME, value: $(POD_NAME)}
            - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(POD_IP):8008"}
            - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(POD_IP):5432"}
            - name: PATRONI_SUPERUSER_PASSWORD
              valueFrom: {secretKeyRef: {name: postgres, key: superuser}}
            - name: PATRONI_REPLICATION_PASSWORD
              valueFrom: {secretKeyRef: {name: postgres, key: replication}}
          ports:
            - {name: postgres, containerPort: 5432}
            - {name: patroni, containerPort: 8008}
          readinessProbe:
            httpGet: {port: patroni, path: /readiness}
            periodSeconds: 3
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/patroni}
            - {name: data, mountPath: /home/postgres/pgdata}
      volumes:
        - name: config
          configMap: {name: patroni}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: postgres}
