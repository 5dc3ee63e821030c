#!/bin/sh
# Prints the Services that have the `matchLabels` of a ServiceMonitor.
set -eu
labels='{{range $key, $value := .spec.selector.matchLabels}}{{$key}}={{$value}},{{end}}'
kubectl get servicemonitors -o go-template="{{range .items}}$labels{{println}}{{end}}" |
  while read -r selector; do
    kubectl get services --selector="${selector%,}" -o name
  done
