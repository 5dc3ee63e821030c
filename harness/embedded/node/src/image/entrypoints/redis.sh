# Like the official image's entrypoint: if only options are given, run redis-server.
case "${1:-}" in
  -* | *.conf) set -- redis-server "$@" ;;
esac
exec "$@"
