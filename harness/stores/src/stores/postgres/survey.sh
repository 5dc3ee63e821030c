# Prints what a container shows without credentials: `manager`, `standby`, and `follows HOST`. No password leaves it.
# Small images lack grep and sed, so they are not used.
for file in /proc/[0-9]*/cmdline; do tr '\0 ' '\n\n' < "$file" | head -n 2; done 2> /dev/null | while read -r word; do
  case /$word in
    */patroni | */patroni.py | */repmgrd | */pg_autoctl | */pg_autoctl: | */stolon-keeper | */controller/manager)
      echo manager
      break
      ;;
  esac
done
for data in /proc/[0-9]*/cwd "${PGDATA:-/var/lib/postgresql/data}"; do
  [ -e "$data/postmaster.pid" ] && [ -e "$data/standby.signal" ] || continue
  echo standby
  host=
  for file in postgresql.conf postgresql.auto.conf postmaster.opts; do
    [ -r "$data/$file" ] || continue
    while read -r line || [ -n "$line" ]; do
      case ${line%%primary_conninfo*} in "$line" | *'#'*) continue ;; esac
      case ${line#*primary_conninfo} in *[\ \'=]host=*) host=${line##*[ \'=]host=} ;; esac
    done < "$data/$file"
  done
  host=${host#"${host%%[!\']*}"}
  [ -z "$host" ] || echo "follows ${host%%[ \'\"]*}"
  break
done
true
