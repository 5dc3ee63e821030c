# The class has network volumes in place of local paths: the database starts on another node while its own is lost.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: volumes-follow-their-pods
  annotations:
    gauntlet.test/breaks: storage.local
    gauntlet.test/check: node.loss/volumes-bound-to-node
resources:
  - ../../storage/class-of-another-provisioner
