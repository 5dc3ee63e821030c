#!/bin/sh
# crond and crontab as Alpine has them. Debian's BusyBox makes no directory for the tables, and has no option -d.
tables=/var/spool/cron/crontabs
[ -d $tables ] || tables=/etc/crontabs
mkdir -p $tables
[ "${0##*/}" = crond ] || exec busybox crontab -c $tables "$@"
if [ -d /etc/periodic ] && [ -w $tables ] && [ ! -e $tables/root ]; then
  cat > $tables/root << END
*/15 * * * * busybox run-parts /etc/periodic/15min
0 * * * * busybox run-parts /etc/periodic/hourly
0 2 * * * busybox run-parts /etc/periodic/daily
0 3 * * 6 busybox run-parts /etc/periodic/weekly
0 5 1 * * busybox run-parts /etc/periodic/monthly
END
fi
for word; do
  shift
  case $word in
    -d*) set -- "$@" -L /dev/stderr "-l${word#-d}" ;;
    *) set -- "$@" "$word" ;;
  esac
done
exec busybox crond -c $tables "$@"
