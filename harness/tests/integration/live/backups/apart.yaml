apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly}
spec:
  schedule: 0 2 29 2 *
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: dump
              image: postgres:16
              workingDir: /dumps
              env: [{name: PGHOST, value: books}, {name: PGUSER, value: postgres}, {name: PGPASSWORD, value: example}]
              command: [bash, -euo, pipefail, -c]
              args:
                - |
                  pg_dump --format=custom --schema-only shop > /tmp/schema
                  mkdir "$(date +%F)"
                  cp /tmp/schema "$(date +%F)"
                  pg_dump --data-only shop | gzip | split --bytes=8K - "$(date +%F)/rows.gz."
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: 0 2 29 2 *
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: dump
              image: postgres:16
              workingDir: /dumps
              env: [{name: PGHOST, value: books}, {name: PGUSER, value: postgres}, {name: PGPASSWORD, value: example}]
              command: [psql, --csv, --command=TABLE orders, --output=orders.csv, shop]
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
