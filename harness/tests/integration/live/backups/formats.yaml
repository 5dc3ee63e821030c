apiVersion: batch/v1
kind: CronJob
metadata: {name: chosen}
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
              command: [sh, -ec, 'pg_dump -Fd -t orders -f /tmp/d shop; tar czf chosen -C /tmp d']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: whole}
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
              command: [sh, -ec, 'pg_basebackup -c fast -Ft -z -D "base-$(date +%s)"']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: encrypted}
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
              command: [sh, -ec, 'pg_dump -f /tmp/d shop; openssl enc -aes256 -pbkdf2 -k key -in /tmp/d -out secret']
              volumeMounts: [{name: dumps, mountPath: /dumps}]
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: books-dumps}}]
