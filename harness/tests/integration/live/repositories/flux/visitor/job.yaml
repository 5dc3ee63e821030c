# It gives the Services less time than their servers need to start.
apiVersion: batch/v1
kind: Job
metadata: {name: visit}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: busybox:1.36
          command: [sh, -ec, "sleep 4; wget -qO- page.east | grep sunrise; wget -qO- page.west | grep sunset"]
