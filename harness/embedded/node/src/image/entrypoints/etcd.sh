#!/bin/sh
# The host's etcd may be older than the image's: drop the options that it does not support, and log them.
# A subcommand such as `gateway` has options of its own, which are passed on unchanged.
case "${1:--}" in -*) ;; *) exec /usr/bin/etcd "$@" ;; esac
known=$(/usr/bin/etcd --help 2>&1)
count=$#
while [ "$count" -gt 0 ]; do
  argument=$1
  shift
  count=$((count - 1))
  case "$argument" in
    -?*)
      option=${argument#-}
      option=--${option#-}
      name=${option%%=*}
      if ! printf '%s\n' "$known" | grep -q -E -e "^ *$name( |\$)" && [ "$name" != --version ]; then
        echo "this etcd does not know $name: it is left out" >&2
        # Without `=`, the option's value is the next argument.
        case "$argument" in *=*) continue ;; esac
        case "${1:--}" in -*) ;; *) [ "$count" = 0 ] || { shift; count=$((count - 1)); } ;; esac
        continue
      fi
      ;;
  esac
  set -- "$@" "$argument"
done
exec /usr/bin/etcd "$@"
