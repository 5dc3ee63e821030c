# A web server whose CGI scripts keep notes in a Redis.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: pinboard
resources:
  - redis.yaml
  - web.yaml
configMapGenerator:
  - name: scripts
    files:
      - add=add.sh
      - all=all.sh
      - edit=edit.sh
      - get=get.sh
      - redis=redis.sh
      - remove=remove.sh
