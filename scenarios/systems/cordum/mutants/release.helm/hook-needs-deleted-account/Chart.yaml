# A post-delete hook runs with the chart's ServiceAccount, which Helm has deleted by then.
apiVersion: v2
name: cordum
version: 0.9.7
annotations:
  gauntlet.test/breaks: helm.commands-succeed
  gauntlet.test/check: release.helm/helm-succeeds
  gauntlet.test/overlay: helm
dependencies:
  - {name: cordum, version: 0.9.7, repository: "file://../../../deploy/cordum-helm"}
