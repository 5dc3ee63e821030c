#!/bin/busybox sh
# The body has the present text of the note whose id is the query, and a new one. Redis compares and writes in one step.
read -r old new
swap="if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return '409' end"
swap="$swap redis.call('HSET', KEYS[1], ARGV[1], ARGV[3]) return '200'"
status=$(./redis EVAL "\"$swap\"" 1 notes "$QUERY_STRING" "$old" "$new") || status=503
printf 'Status: %s\r\n\r\n' "$status"
