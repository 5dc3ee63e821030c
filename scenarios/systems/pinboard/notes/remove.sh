#!/bin/busybox sh
# Deletes the note whose id is the query.
./redis HDEL notes "$QUERY_STRING" || exec printf 'Status: 503\r\n\r\n'
printf 'Status: 200\r\n\r\n'
