#!/bin/busybox sh
# Sends one command to Redis, and prints the texts in its answer. It fails unless the answer is complete, and no error.
printf '%s\r\nQUIT\r\n' "$*" | timeout 3 nc redis 6379 |
  awk '{ sub(/\r/, "") } /^-/ { exit } /^\+OK/ { ok = 1 } /^[^$*:+]/ { print } END { exit !ok }'
