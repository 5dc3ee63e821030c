# Like the image's entrypoint: builds the configuration from environment variables unless one is mounted.
# Debian installs the binary at another path.
settings=/etc/pgbouncer/pgbouncer.ini
case "${1:-}" in
  "" | pgbouncer | /usr/bin/pgbouncer) [ "$#" = 0 ] || shift ;;
  -* | *.ini) ;;
  *) exec "$@" ;;
esac
[ "$#" != 0 ] || set -- "$settings"
if [ -e "$settings" ]; then exec pgbouncer "$@"; fi
for argument in "$@"; do [ ! -f "$argument" ] || exec pgbouncer "$@"; done

if [ -n "${DATABASE_URL:-}" ]; then
  rest=${DATABASE_URL#*://}
  login=${rest%@*}
  [ "$login" != "$rest" ] || login=
  place=${rest##*@}
  place=${place%%\?*}
  server=${place%%/*}
  DB_USER=${login%%:*}
  case "$login" in *:*) DB_PASSWORD=${login#*:} ;; esac
  DB_HOST=${server%%:*}
  case "$server" in *:*) DB_PORT=${server##*:} ;; esac
  case "$place" in */?*) DB_NAME=${place#*/} ;; esac
fi
: "${DB_HOST:?is not set, and no $settings is mounted}"
directory=$(mktemp -d /dev/shm/pgbouncer.XXXXXX)
users=${AUTH_FILE:-$directory/userlist.txt}
[ -e "$users" ] || printf '"%s" "%s"\n' "${DB_USER:-postgres}" "${DB_PASSWORD:-}" > "$users"
{
  printf '[databases]\n%s = host=%s port=%s\n' "${DB_NAME:-*}" "$DB_HOST" "${DB_PORT:-5432}"
  printf '[pgbouncer]\nlisten_addr = %s\nlisten_port = %s\n' "${LISTEN_ADDR:-0.0.0.0}" "${LISTEN_PORT:-5432}"
  printf 'unix_socket_dir =\nauth_file = %s\nauth_type = %s\n' "$users" "${AUTH_TYPE:-md5}"
  printf 'ignore_startup_parameters = %s\n' "${IGNORE_STARTUP_PARAMETERS:-extra_float_digits}"
  # Further supported settings: those that limit client connections and wait times.
  for name in POOL_MODE MAX_CLIENT_CONN DEFAULT_POOL_SIZE MIN_POOL_SIZE RESERVE_POOL_SIZE MAX_DB_CONNECTIONS \
    SERVER_CONNECT_TIMEOUT SERVER_LOGIN_RETRY SERVER_LIFETIME QUERY_WAIT_TIMEOUT ADMIN_USERS AUTH_USER AUTH_QUERY; do
    eval "value=\${$name:-}"
    [ -z "$value" ] || printf '%s = %s\n' "$(printf '%s' "$name" | tr '[:upper:]' '[:lower:]')" "$value"
  done
} > "$directory/pgbouncer.ini"
exec pgbouncer "$directory/pgbouncer.ini"
