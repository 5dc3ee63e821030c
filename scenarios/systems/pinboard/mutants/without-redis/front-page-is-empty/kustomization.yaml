# The front page has lost its text. It still has the status 200.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: front-page-is-empty
  annotations:
    gauntlet.test/breaks: front-page
    gauntlet.test/check: without-redis/step-passes
resources:
  - ../../../notes
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/0
        value: |
          echo > /www/index.html
          trap 'exit 0' TERM
          httpd -f -p 8080 -h /www & wait $!
