# Like the official image's entrypoint: if only options are given, run prometheus.
# The image's default configuration scrapes Prometheus itself.
case "${1:--}" in
  -*) set -- prometheus "$@" ;;
esac
settings=/etc/prometheus/prometheus.yml
if [ ! -e "$settings" ] && mkdir -p "${settings%/*}"; then
  printf 'scrape_configs:\n  - job_name: prometheus\n    static_configs:\n      - targets: [localhost:9090]\n' \
    > "$settings"
fi
exec "$@"
