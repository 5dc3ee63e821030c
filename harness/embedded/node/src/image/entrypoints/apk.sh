#!/bin/sh
# Pods of an embedded cluster use the host's programs and cannot install others: what the host has counts as installed.
command=${1:-}
[ "$command" = add ] || exit 0
shift
while [ $# -gt 0 ]; do
  package=${1%%[=<>~@]*}
  case $1 in
    -t | --virtual | -X | --repository) shift ;;
    -*) ;;
    *)
      case $package in
        ca-certificates | tzdata | coreutils) program=sh ;;
        bind-tools) program=nslookup ;;
        postgresql*-client) program=psql ;;
        redis) program=redis-cli ;;
        *) program=$package ;;
      esac
      if ! command -v "$program" > /dev/null; then
        echo "ERROR: unable to select packages: $package: embedded clusters have only the programs of this machine" >&2
        exit 1
      fi
      ;;
  esac
  shift
done
