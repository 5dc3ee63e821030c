# The web server exits immediately on SIGTERM, and no preStop hook delays that.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-pause-before-sigterm
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: release.restart/serves-while-terminating
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: frontend}
    patch: |
      # A real server in place of the stub.
      - op: replace
        path: /spec/template/spec/containers/0/image
        value: busybox:1.36
      - op: add
        path: /spec/template/spec/containers/0/command
        value: [sh, -c, 'trap "exit 0" TERM; echo ok > /tmp/index.html; httpd -f -p 80 -h /tmp & wait']
      - op: remove
        path: /spec/template/spec/containers/0/lifecycle
