# What the voting app needs to keep what its README promises, with the numbers of FINDINGS.md. The example uses the current namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: voting
resources:
  - db.yaml
  - redis.yaml
  - vote.yaml
  - worker.yaml
  - result.yaml
