#!/bin/sh
# The official image's redis-server is built with protected mode off, so that other pods reach it without a password;
# the host's is not. The pod's own setting takes precedence.
server=/usr/bin/redis-server
case "$#:$*" in
  1:-* | *protected-mode* | *--sentinel* | *--test-memory*) exec "$server" "$@" ;;
esac
if [ -f "${1:-}" ] && grep -qi '^[[:space:]]*protected-mode' "$1"; then
  exec "$server" "$@"
fi
exec "$server" "$@" --protected-mode no
