apiVersion: batch/v1
kind: Job
metadata:
  name: clean-up
  annotations: {helm.sh/hook: post-delete}
spec:
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: cordum
      containers:
        - {name: clean-up, image: "busybox:1.36", command: [echo, done]}
