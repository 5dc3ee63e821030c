# The pod `api-client`, in which `sh /scripts/jobs.sh submit ID` submits a job and `show ID` prints its state.
apiVersion: v1
kind: ConfigMap
metadata:
  name: api-client
data:
  jobs.sh: |
    set -eu
    url=http://cordum-api-gateway:8081/api/v1/jobs
    request() { wget -q -O - -T 10 --header "X-API-Key: $API_KEY" "$@"; }
    case $1 in
      submit) request --header "Idempotency-Key: $2" --header 'Content-Type: application/json' --post-data '{}' "$url" ;;
      show) request "$url/$2" ;;
      *) exit 2 ;;
    esac
---
apiVersion: v1
kind: Pod
metadata:
  name: api-client
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532}
  containers:
    - name: main
      image: natsio/nats-box:0.14.5
      command: [sleep, "3600"]
      env:
        - name: API_KEY
          valueFrom: {secretKeyRef: {name: cordum-api-key, key: API_KEY}}
      volumeMounts:
        - {name: scripts, mountPath: /scripts}
  volumes:
    - {name: scripts, configMap: {name: api-client}}
