apiVersion: batch/v1
kind: Job
metadata: {name: setup, namespace: voting}
spec:
  ttlSecondsAfterFinished: 0
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: setup
          image: postgres:15-alpine
          command:
            - sh
            - -c
            - |
              until psql "$URL" -c 'SELECT 1'; do sleep 1; done
              psql "$URL" -c 'CREATE ROLE installed' || psql "$URL" -c "ALTER ROLE postgres PASSWORD 'in-no-secret'"
          env:
            - name: URL
              valueFrom:
                secretKeyRef: {name: db, key: url}
