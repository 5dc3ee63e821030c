# No container is given the password.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: locked}
spec:
  serviceName: locked
  selector: {matchLabels: {app: locked}}
  template:
    metadata: {labels: {app: locked}}
    spec:
      securityContext: {runAsUser: 999, fsGroup: 999}
      containers:
        - name: server
          image: redis:7
          args: [redis-server, --dir, /data, --appendonly, "yes", --protected-mode, "no", --user, default, "off",
            --user, admin, "on", "#6cc1fe88fcaac737a1afd4360cf946e07254b094f6ecf9bd10ac0da786457ec6", "~*", +@all]
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: locked}, spec: {selector: {app: locked}, ports: [{port: 6379}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: operators}, stringData: {admin: quince-meadow}}
