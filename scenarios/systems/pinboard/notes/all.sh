#!/bin/busybox sh
# Answers with all notes, one a line.
texts=$(./redis HVALS notes) || exec printf 'Status: 503\r\n\r\n'
printf 'Status: 200\r\n\r\n%s\n' "$texts"
