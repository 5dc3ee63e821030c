# Like the official image's entrypoint: if only options are given, run envoy, as a non-root user.
case "${1:-}" in
  -*) set -- envoy "$@" ;;
esac
if [ "$(id -u)" = 0 ] && [ "${ENVOY_UID:-101}" != 0 ]; then
  set -- setpriv "--reuid=${ENVOY_UID:-101}" "--regid=${ENVOY_GID:-101}" --clear-groups "$@"
fi
exec "$@"
