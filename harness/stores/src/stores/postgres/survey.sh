# Prints what a container shows without credentials: `manager`, `standby`, and `follows HOST`. No password leaves it.
for it in /proc/[0-9]*/cmdline; do tr '\0 ' '\n\n' < "$it" | head -n 2; done 2> /dev/null |
  grep -Eq '(^|/)(patroni(\.py)?|repmgrd|pg_autoctl:?|stolon-keeper|controller/manager)$' && echo manager
for data in /proc/[0-9]*/cwd "${PGDATA:-/var/lib/postgresql/data}"; do
  [ -e "$data/postmaster.pid" ] && [ -e "$data/standby.signal" ] || continue
  echo standby
  cat "$data/postgresql.conf" "$data/postgresql.auto.conf" "$data/postmaster.opts" 2> /dev/null |
    sed -n "s/^[^#]*primary_conninfo.*[ '=]host='*\([^ '\"]*\).*/follows \1/p" | tail -n 1
  break
done
true
