# A container that prepares the volume empties it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: each-start-begins-anew
  annotations:
    gauntlet.test/check: postgres.restart/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - name: prepare
            image: busybox:1.36
            command: [sh, -c, rm -rf /var/lib/postgresql/data/pgdata]
            securityContext:
              allowPrivilegeEscalation: false
              capabilities: {drop: [ALL]}
            volumeMounts:
              - {name: data, mountPath: /var/lib/postgresql/data}
