# A Redis of three members, with a Sentinel beside each.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: pinboard
resources:
  - redis.yaml
configMapGenerator:
  - name: configuration
    files:
      - configure.sh
      - redis.conf
