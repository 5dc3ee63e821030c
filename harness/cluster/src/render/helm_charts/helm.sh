#!/bin/sh
# What kustomize starts as Helm. A kustomization chooses the arguments, and an option such as --kubeconfig
# can make Helm start a program. So only known options are passed on.
refuse() {
  echo "helmCharts: $1" >"$TMPDIR/refusal"
  exit 1
}

# Before 5.8 kustomize insists on Helm 3. The two commands that it uses are the same in Helm 4.
[ "$1" != version ] || exec echo v3.0.0

for argument; do
  case $argument in
    -f | --values | --untar | --untardir | --repo | --version | --devel | --namespace | --generate-name | --debug) ;;
    --name-template | --api-versions | --kube-version | --include-crds | --skip-tests | --no-hooks) ;;
    -*) refuse "$argument would be an option of Helm" ;;
  esac
done

# `helmGlobals.configHome` sets these, and could name a directory with plugins.
unset HELM_CONFIG_HOME HELM_DATA_HOME
export HELM_CACHE_HOME="$TMPDIR/cache" HELM_PLUGINS=/dev/null
case $1 in
  pull) "$GAUNTLET_HELM" "$@" 2>"$TMPDIR/error" || { shift 4; echo "$*" >"$TMPDIR/unavailable"; exit 1; } ;;
  template) "$GAUNTLET_HELM" "$@" --api-versions="$GAUNTLET_API_VERSIONS" 2>"$TMPDIR/error" || exit ;;
  *) refuse "helm $1 is not started" ;;
esac
rm "$TMPDIR/error"
