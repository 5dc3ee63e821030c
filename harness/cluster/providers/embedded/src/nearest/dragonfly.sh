# Runs Redis in place of Dragonfly. Dragonfly options with a Redis equivalent are translated;
# the others are dropped and logged.
[ "${1:-}" != dragonfly ] || shift
case "${1:--}" in
  -*) ;;
  *) exec "$@" ;;
esac
password=${DFLY_requirepass:-}
count=$#
while [ "$count" -gt 0 ]; do
  option=${1#-}
  option=${option#-}
  shift
  count=$((count - 1))
  name=${option%%=*}
  value=
  case "$option" in
    *=*) value=${option#*=} ;;
    *)
      # Without `=`, the option's value is the next argument.
      case "${1:--}" in
        -*) ;;
        *) [ "$count" = 0 ] || { value=$1; shift; count=$((count - 1)); } ;;
      esac
      ;;
  esac
  case "$name" in
    port | bind | dir | maxmemory | maxclients | masterauth) set -- "$@" "--$name" "$value" ;;
    requirepass) password=$value ;;
    cache_mode) [ "$value" = false ] || set -- "$@" --maxmemory-policy allkeys-lru ;;
    logtostderr | alsologtostderr) ;;
    *) echo "a Redis runs in place of Dragonfly, and does not know $name: it is left out" >&2 ;;
  esac
done
[ -z "$password" ] || set -- "$@" --requirepass "$password"
exec redis-server "$@" --protected-mode no
