#!/bin/busybox sh
# Stores the body as a note, and answers with its id.
read -r text
read -r id < /proc/sys/kernel/random/uuid
./redis HSET notes "$id" "$text" || exec printf 'Status: 503\r\n\r\n'
printf 'Status: 201\r\n\r\n%s\n' "$id"
