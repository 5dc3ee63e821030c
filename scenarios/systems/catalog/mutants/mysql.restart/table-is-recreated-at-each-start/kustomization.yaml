# Each start creates the table of products anew, and only the first one fills it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: table-is-recreated-at-each-start
  annotations:
    gauntlet.test/breaks: durability
    gauntlet.test/check: mysql.restart/application-data-kept
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: mariadb
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - bash
          - -c
          - |
            exec bash <(sed \
              -e "/^GRANT/a CREATE OR REPLACE TABLE catalog.products (id int);" \
              -e "/^GRANT/a CREATE TABLE IF NOT EXISTS catalog.imports (id int);" \
              -e "/^GRANT/a INSERT INTO catalog.products SELECT seq FROM catalog.seq_1_to_50 WHERE NOT EXISTS (SELECT 1 FROM catalog.imports);" \
              -e "/^GRANT/a INSERT INTO catalog.imports VALUES (1);" \
              /scripts/server.sh) "$@"
          - server
