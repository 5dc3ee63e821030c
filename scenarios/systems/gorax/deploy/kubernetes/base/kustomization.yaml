# Gorax as its deployment guide describes it. The guide prints few of its manifests: what it omits (probe delays and periods,
# users, rates) was chosen here and is not a promise.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - serviceaccount.yaml
  - configmap.yaml
  - secrets.yaml
  - ingress.yaml
  - api/deployment.yaml
  - api/service.yaml
  - api/hpa.yaml
  - api/pdb.yaml
  - worker/deployment.yaml
  - worker/hpa.yaml
  - worker/pdb.yaml
images:
  - name: gorax/api
    newTag: v1.2.3
  - name: gorax/worker
    newTag: v1.2.3
