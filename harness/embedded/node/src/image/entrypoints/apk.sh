#!/bin/sh
# Pods of an embedded cluster use the host's programs and cannot install others: what the host has counts as installed.
# Puts the host's programs of these names before the applets of BusyBox.
prefer() {
  [ -d /.host ] && mkdir -p /busybox || return 0
  for name; do
    for file in "/.host/usr/bin/$name" "/.host/bin/$name"; do
      if [ -f "$file" ] && [ ! -L "$file" ] && [ ! -e "/busybox/$name" ]; then ln -s "$file" "/busybox/$name"; fi
    done
  done
}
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
        diffutils) program=diff ;;
        findutils) program=find ;;
        procps | procps-ng) program=ps ;;
        bind-tools) program=nslookup ;;
        postgresql*-client) program=psql ;;
        redis) program=redis-cli ;;
        *) program=$package ;;
      esac
      if ! command -v "$program" > /dev/null; then
        echo "ERROR: unable to select packages: $package: embedded clusters have only the programs of this machine" >&2
        exit 1
      fi
      case $package in
        coreutils)
          prefer base64 basename cat chgrp chmod chown cp cut date dd df dirname du echo expr head id ln ls md5sum \
            mkdir mktemp mv nl od paste printf readlink realpath rm rmdir seq sha1sum sha256sum sha512sum shuf sleep \
            sort stat sync tac tail tee timeout touch tr truncate uniq wc
          ;;
        diffutils) prefer cmp diff ;;
        findutils) prefer find xargs ;;
        procps | procps-ng) prefer free ps top uptime watch ;;
        *) prefer "$program" ;;
      esac
      ;;
  esac
  shift
done
