apiVersion: batch/v1
kind: CronJob
metadata: {name: without-rows}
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
              command: [sh, -ec, 'pg_dump --schema-only shop | gzip > schema.gz']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: other-database}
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
              command: [sh, -ec, 'pg_dump -Fc postgres > other']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: cut-short}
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
              command: [sh, -ec, 'pg_dump -Fc shop | head -c 12000 > short']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
