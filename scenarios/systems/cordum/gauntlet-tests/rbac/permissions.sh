#!/bin/sh
# Usage: permissions.sh NAMESPACE:SERVICE_ACCOUNT NAMESPACE...
# Prints what the API server allows the ServiceAccount in each namespace, as `NAMESPACE RESOURCE [NAMES] [VERBS]`.
# That includes what ClusterRoleBindings grant, and what is bound to a group of the ServiceAccount.
set -eu
account=$1
shift
for namespace in "$@"; do
  rules=$(kubectl auth can-i --list --no-headers --as "system:serviceaccount:$account" --namespace "$namespace")
  printf '%s\n' "$rules" | while read -r resource urls rest; do
    case $resource in
      # Kubernetes lets every ServiceAccount ask about itself, read trust bundles and get URLs such as /version.
      selfsubject*.k8s.io | clustertrustbundles.certificates.k8s.io | '[/'*) ;;
      *) echo "$namespace $resource $rest" ;;
    esac
  done | tr -s ' ' | LC_ALL=C sort -u
done
