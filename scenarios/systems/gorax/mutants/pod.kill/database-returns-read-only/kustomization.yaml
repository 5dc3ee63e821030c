# The database starts read-only where it finds data. Its pod is ready and every row can be read, but no write succeeds.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-returns-read-only
  annotations:
    gauntlet.test/check: pod.kill/client-recovers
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
          - name: protect
            image: busybox:1.36
            command:
              - sh
              - -c
              - |
                settings=/var/lib/postgresql/data/pgdata/postgresql.auto.conf
                test ! -e $settings || echo 'default_transaction_read_only = on' >> $settings
            securityContext:
              allowPrivilegeEscalation: false
              capabilities: {drop: [ALL]}
            volumeMounts:
              - {name: data, mountPath: /var/lib/postgresql/data}
