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
          image: redis:7-alpine
          command: [sh, -c, "until redis-cli -e -h redis FLUSHALL; do sleep 1; done"]
