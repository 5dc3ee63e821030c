# A sidecar of the workers follows the Kubernetes API server, and gives up for good after a few failed requests. Jobs are
# still done, but the workers stay unready after the outage.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: watch-never-resumes
  annotations:
    gauntlet.test/check: api.outage/steady-state
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: prod-gorax-worker}
      spec:
        template:
          spec:
            containers:
              - name: worker
              - name: watcher
                image: debian:13
                command:
                  - sh
                  - -c
                  - |
                    trap exit TERM
                    while curl --silent --insecure --output /dev/null --max-time 5 --retry 4 --retry-delay 2 --retry-all-errors \
                      "https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT/livez"; do
                      touch /state/in-sync
                      sleep 5
                    done
                    rm /state/in-sync
                    sleep infinity & wait
                readinessProbe: {exec: {command: [test, -e, /state/in-sync]}, periodSeconds: 5}
                resources:
                  requests: {cpu: 10m, memory: 16Mi}
                  limits: {cpu: 200m, memory: 64Mi}
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities: {drop: [ALL]}
                volumeMounts: [{name: state, mountPath: /state}]
            volumes: [{name: state, emptyDir: {}}]
