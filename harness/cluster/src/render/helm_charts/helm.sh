#!/bin/sh
# What kustomize starts as Helm. A kustomization chooses the arguments, so only known ones are passed on.
refuse() {
  echo "helmCharts: $1" >"$TMPDIR/refusal"
  exit 1
}

check_path() {
  # Helm splits the names of values files at commas.
  case $(realpath -m -- "$1") in
    *,*) refuse "$1 has a comma" ;;
    "$GAUNTLET_MIRROR"/*) ;;
    *) refuse "$1 is absolute, or outside of the repository" ;;
  esac
  [ -z "$(find -H "$1" -type l -exec realpath -m -- {} + 2>/dev/null | grep -vF "$GAUNTLET_MIRROR/")" ] ||
    refuse "a link leads out of $1"
}

# Before 5.8 kustomize insists on Helm 3. The two commands that it uses are the same in Helm 4.
[ "$1" != version ] || exec echo v3.0.0

option=
for argument; do
  case $option in
    -f | --values | --untardir) check_path "$argument" ;;
  esac
  case $argument in
    -f | --values | --untar | --untardir | --repo | --version | --devel | --namespace | --generate-name | --debug) ;;
    --name-template | --api-versions | --kube-version | --include-crds | --skip-tests | --no-hooks) ;;
    -*) refuse "$argument would be an option of Helm" ;;
    /* | *../*) check_path "$argument" ;;
  esac
  option=$argument
done

# `helmGlobals.configHome` sets these, and could name a folder with plugins.
unset HELM_CONFIG_HOME HELM_DATA_HOME
export HELM_CACHE_HOME="$TMPDIR/cache" HELM_PLUGINS=/dev/null
case $1 in
  pull) "$GAUNTLET_HELM" "$@" 2>"$TMPDIR/error" || { shift 4; echo "$*" >"$TMPDIR/unavailable"; exit 1; } ;;
  template) "$GAUNTLET_HELM" "$@" --api-versions="$GAUNTLET_API_VERSIONS" 2>"$TMPDIR/error" || exit ;;
  *) refuse "helm $1 is not started" ;;
esac
rm "$TMPDIR/error"
