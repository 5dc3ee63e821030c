# Stores that require TLS, whose Secrets have to be generated.
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  hba.conf: |
    local all all trust
    hostssl all all all scram-sha-256 clientcert=verify-ca
  nats.conf: |
    jetstream {store_dir: /data}
    tls {cert_file: /tls/tls.crt, key_file: /tls/tls.key, ca_file: /tls/ca.crt, verify: true}
    system_account: SYS
    accounts {
      SYS {users: [{user: system, password: quince-meadow}]}
      SHOP {
        jetstream: enabled
        users: [{user: shop, password: "plum@orchard", permissions: {publish: ["$JS.>", "shop.>"]}}]
      }
    }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: events}
spec:
  serviceName: events
  selector: {matchLabels: {app: events}}
  template:
    metadata: {labels: {app: events}}
    spec:
      securityContext: {runAsUser: 999, fsGroup: 999}
      containers:
        - name: server
          image: nats:2.12
          args: [-c, /conf/nats.conf]
          ports: [{containerPort: 4222}]
          readinessProbe: {tcpSocket: {port: 4222}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}, {name: conf, mountPath: /conf}]
      volumes: [{name: tls, secret: {secretName: events-tls, defaultMode: 0440}}, {name: conf, configMap: {name: settings}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: events}, spec: {selector: {app: events}, ports: [{port: 4222}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger}
spec:
  serviceName: ledger
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      securityContext: {runAsUser: 999, fsGroup: 999}
      containers:
        - name: server
          image: postgres:15
          args: [-c, ssl=on, -c, ssl_cert_file=/tls/server.crt, -c, ssl_key_file=/tls/server.key,
            -c, ssl_ca_file=/tls/root.crt, -c, hba_file=/conf/hba.conf]
          env: [{name: POSTGRES_PASSWORD_FILE, value: /tls/password}, {name: PGDATA, value: /data/files}]
          ports: [{containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}, {name: conf, mountPath: /conf}]
      volumes: [{name: tls, secret: {secretName: ledger, defaultMode: 0440}}, {name: conf, configMap: {name: settings}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: ledger}, spec: {selector: {app: ledger}, ports: [{port: 5432}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: locks}
spec:
  serviceName: locks
  selector: {matchLabels: {app: locks}}
  template:
    metadata: {labels: {app: locks}}
    spec:
      securityContext: {runAsUser: 999, fsGroup: 999}
      containers:
        - name: server
          image: quay.io/coreos/etcd:v3.4.23
          command: [etcd, --data-dir=/data/files, --client-cert-auth, --trusted-ca-file=/tls/ca.crt,
            --cert-file=/tls/tls.crt, --key-file=/tls/tls.key,
            "--listen-client-urls=https://0.0.0.0:2379", "--advertise-client-urls=https://locks:2379"]
          ports: [{containerPort: 2379}]
          readinessProbe: {tcpSocket: {port: 2379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: locks-tls, defaultMode: 0440}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: locks}, spec: {selector: {app: locks}, ports: [{port: 2379}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: users}
spec:
  serviceName: users
  selector: {matchLabels: {app: users}}
  template:
    metadata: {labels: {app: users}}
    spec:
      securityContext: {runAsUser: 999, fsGroup: 999}
      containers:
        - name: server
          image: mariadb:10.11
          command:
            - sh
            - -ec
            - |
              set -- --no-defaults --datadir=/data/files --innodb-log-file-size=8M
              [ -d /data/files ] || mariadb-install-db "$@" --skip-test-db --auth-root-authentication-method=normal
              cat > /tmp/init.sql <<END
              CREATE DATABASE IF NOT EXISTS shop;
              GRANT ALL ON shop.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD' REQUIRE X509;
              END
              exec mariadbd "$@" --socket=/tmp/socket --skip-name-resolve --init-file=/tmp/init.sql \
                --ssl-cert=/tls/cert.pem --ssl-key=/tls/key.pem --ssl-ca=/tls/ca.pem
          env: [{name: MARIADB_ROOT_PASSWORD, value: quince-meadow}, {name: MARIADB_DATABASE, value: shop}]
          ports: [{containerPort: 3306}]
          readinessProbe: {tcpSocket: {port: 3306}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: users-tls, defaultMode: 0440}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: users}, spec: {selector: {app: users}, ports: [{port: 3306}]}}
