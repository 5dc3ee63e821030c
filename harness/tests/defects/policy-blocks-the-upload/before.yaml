# The policy opens port 80, and the backup goes to S3 by HTTPS.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: books}
spec:
  serviceName: books
  selector: {matchLabels: {app: books}}
  template:
    metadata: {labels: {app: books}}
    spec:
      containers:
        - name: postgres
          image: postgres:16
          env: [{name: POSTGRES_PASSWORD, value: example}, {name: PGDATA, value: /var/lib/postgresql/data/pg}]
          ports: [{containerPort: 5432}]
          readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Service
metadata: {name: books}
spec: {selector: {app: books}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Secret
metadata: {name: uploader}
stringData: {id: id-of-the-uploader, secret: secret-of-the-uploader}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: backup}
spec:
  podSelector: {matchLabels: {app: backup}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 5432}]
    - to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}]
      ports: [{port: 80}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup}
spec:
  schedule: 0 2 1 1 *
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata: {labels: {app: backup}}
        spec:
          restartPolicy: Never
          initContainers:
            - name: dump
              image: postgres:16
              env: [{name: PGPASSWORD, value: example}]
              command: [pg_dump, -h, books, -U, postgres, -f, /work/books.sql]
              volumeMounts: [{name: work, mountPath: /work}]
          containers:
            - name: upload
              image: amazon/aws-cli:2.27.0
              args: [s3, cp, /work/books.sql, 's3://dumps/nightly/books.sql', --cli-connect-timeout=3]
              env:
                - {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: uploader, key: id}}}
                - {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: uploader, key: secret}}}
                - {name: AWS_MAX_ATTEMPTS, value: '1'}
              volumeMounts: [{name: work, mountPath: /work}]
          volumes: [{name: work, emptyDir: {}}]
