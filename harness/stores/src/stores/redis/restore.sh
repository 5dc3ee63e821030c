# Starts a server on the dump, and waits until it has loaded it.
server=$(command -v redis-server || command -v valkey-server) && cli=$(command -v redis-cli || command -v valkey-cli) ||
  { echo "the image has no redis-server or no redis-cli" >&2; exit 1; }
has_log=no
[ ! -d /work/dump/appendonlydir ] || has_log=yes
for module in $(echo "$EXTENSIONS" | tr , " "); do
  set -- "$@" --loadmodule "$module"
done
"$server" --bind 127.0.0.1 --dir /work/dump --save '' --appendonly $has_log --databases 1024 "$@" \
  < /dev/null > /work/log 2>&1 &
until [ "$("$cli" PING 2> /dev/null)" = PONG ]; do
  if ! kill -0 $! 2> /dev/null; then
    grep -iE 'short read|unexpected eof|checksum|corrupt|bad file format' /work/log >&2 && exit 65
    tail -n 3 /work/log >&2
    exit 1
  fi
  sleep 0.1
done
