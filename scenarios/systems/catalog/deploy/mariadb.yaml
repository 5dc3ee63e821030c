apiVersion: v1
kind: Service
metadata:
  name: mariadb
spec:
  selector: {app: mariadb}
  ports:
    - {name: mysql, port: 3306}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mariadb
spec:
  serviceName: mariadb
  replicas: 1
  selector:
    matchLabels: {app: mariadb}
  template:
    metadata:
      labels: {app: mariadb}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999}
      containers:
        - name: mariadb
          image: mariadb:10.11
          command: [bash, /scripts/server.sh]
          args: [--innodb-flush-log-at-trx-commit=1]
          env:
            - name: MARIADB_PASSWORD
              valueFrom: {secretKeyRef: {name: mariadb, key: password}}
          ports:
            - {name: mysql, containerPort: 3306}
          readinessProbe:
            exec:
              command: [sh, -c, 'MYSQL_PWD=$MARIADB_PASSWORD mariadb --host=127.0.0.1 --user=catalog --execute="SELECT 1" catalog']
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/mysql}
            - {name: scripts, mountPath: /scripts}
      volumes:
        - name: scripts
          configMap: {name: catalog-scripts}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
