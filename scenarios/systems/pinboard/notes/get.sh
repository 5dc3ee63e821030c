#!/bin/busybox sh
# Answers with the note whose id is the query.
text=$(./redis HGET notes "$QUERY_STRING") || exec printf 'Status: 503\r\n\r\n'
[ -n "$text" ] || exec printf 'Status: 404\r\n\r\n'
printf 'Status: 200\r\n\r\n%s\n' "$text"
