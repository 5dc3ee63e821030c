# Starts a server on the dump, and waits until it has loaded it.
server=$(command -v redis-server || command -v valkey-server) && cli=$(command -v redis-cli || command -v valkey-cli) ||
  { echo "the image has no redis-server or no redis-cli" >&2; exit 1; }
has_log=no
[ ! -d /work/dump/appendonlydir ] || has_log=yes
IFS=,
for module in $EXTENSIONS; do
  set -- "$@" --loadmodule "$module"
done
unset IFS
"$server" --bind 127.0.0.1 --dir /work/dump --save '' --appendonly $has_log --databases 1024 "$@" \
  < /dev/null > /work/log 2>&1 &
until [ "$("$cli" PING 2> /dev/null)" = PONG ]; do
  if ! kill -0 $! 2> /dev/null; then
    logged '[Ss]hort read' '[Uu]nexpected EOF' '[Cc]hecksum' '[Cc]orrupt' '[Bb]ad file format' && exit 65
    fail
  fi
  pause
done
