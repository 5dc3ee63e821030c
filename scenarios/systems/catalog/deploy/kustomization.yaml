# A MariaDB of one server, with nightly dumps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: catalog
resources:
  - mariadb.yaml
  - dumps.yaml
configMapGenerator:
  - name: catalog-scripts
    files:
      - server.sh
      - dump.sh
      - restore.sh
