# A web server that cannot resolve the name of Redis at its start neither serves nor exits, and has no liveness probe.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gives-up-without-dns
  annotations:
    gauntlet.test/breaks: kubernetes.survives-dns-outage
    gauntlet.test/check: dns.outage/steady-state
resources:
  - ../../../notes
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/0
        value: |
          nslookup redis.pinboard.svc.cluster.local || exec sleep 3600
          echo Pinboard > /www/index.html
          trap 'exit 0' TERM
          httpd -f -p 8080 -h /www & wait $!
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
