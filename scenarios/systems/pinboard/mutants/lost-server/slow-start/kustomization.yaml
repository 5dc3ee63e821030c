# A web server takes forty seconds to start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: slow-start
  annotations:
    gauntlet.test/breaks: replacement
    gauntlet.test/check: lost-server/pods-ready
resources:
  - ../../../notes
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/0
        value: |
          sleep 40
          echo Pinboard > /www/index.html
          trap 'exit 0' TERM
          httpd -f -p 8080 -h /www & wait $!
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
