#!/bin/sh
# For privileged containers that set node-level sysctls. The kernel is the host's, and is left unchanged.
case "$(id -u) $*" in
  "0 "*=*) ;;
  *) exec busybox sysctl "$@" ;;
esac
for setting; do
  case $setting in
    *=*)
      busybox sysctl "${setting%%=*}" > /dev/null || exit
      echo "${setting%%=*} = ${setting#*=}"
      ;;
  esac
done
echo "sysctl: without effect on an embedded cluster; --allow-host-access changes that" >&2
