# Runs before all else of this application, and stays until the next sync.
apiVersion: batch/v1
kind: Job
metadata:
  name: prepare
  annotations: {argocd.argoproj.io/hook: PreSync}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: prepare
          image: web
          command: [sh, -c, 'test -n "$CURRENCY"']
          envFrom: [{configMapRef: {name: europe}}]
