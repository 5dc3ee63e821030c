#!/bin/bash
# Runs the BusyBox applet by whose name it is called. Debian builds BusyBox without some features that it has in the
# images. A call that needs one of them goes to the host's program.
name=${0##*/}

# Sets `program` to the host's program of this name. Links are passed over, since they lead back to BusyBox.
find_on_host() {
  for program in /.host/{usr/bin,bin}/{,g,m}"$1"; do
    [[ -x $program && ! -L $program ]] && return
  done
  return 1
}

lacking=
case $name in
  awk) lacking='[[:alnum:])] *(\^|\*\*) *[[:alnum:]($]|(sqrt|exp|log|sin|cos|atan2) *\(' ;;
  date) lacking='%[0-9]*N' ;;
  find) lacking=' -delete ' ;;
  netstat) lacking=' -[a-z]*[pW]' ;;
  pidof) lacking=' -[so]' ;;
  ps) lacking=' -?[a-z]*w+ |time' ;;
  # Exclusions, lists of files, and reading an archive without naming its compression.
  tar)
    lacking=' --(exclude|files-from)|(^ -?| -)[a-zA-Z]*[TX]'
    reads='(^ -?| -)[a-zA-Z]*[xt]| --(extract|list)'
    compressed='(^ -?| -)[a-zA-Z]*[zjJ]'
    [[ " $* " =~ $compressed ]] || lacking+="|$reads"
    ;;
  # This BusyBox would start its own applet for a bare name, instead of the command that is in PATH.
  setsid | time | timeout | xargs)
    for ((at = 1; at <= $#; at++)); do
      [[ ${!at} != -* ]] && path=$(type -P -- "${!at}") || continue
      case ${!at} in
        addgroup | adduser | awk | crond | crontab | date | env | find | nc | nslookup | ps | sh | tar | wget)
          set -- "${@:1:at-1}" "$path" "${@:at+1}"
          ;;
      esac
      break
    done
    ;;
  # This wget crashes on -T. The host's is no alternative, because it sends other requests.
  wget)
    seconds=
    rest=()
    while (($#)); do
      if [[ $1 =~ ^(-[cqsS]*)T(.*)$ || $1 =~ ^(-)-timeout=?(.*)$ ]]; then
        [[ ${BASH_REMATCH[1]} == - ]] || rest+=("${BASH_REMATCH[1]}")
        seconds=${BASH_REMATCH[2]}
        if [[ -z $seconds ]]; then
          shift
          seconds=$1
        fi
      else
        rest+=("$1")
      fi
      shift
    done
    set -- "${rest[@]}"
    if [[ -n $seconds ]] && find_on_host timeout; then
      "$program" "$seconds" busybox wget "$@"
      code=$?
      ((code == 124)) || exit $code
      echo 'wget: download timed out' >&2
      exit 1
    fi
    ;;
esac
if [[ -n $lacking && " $* " =~ $lacking ]] && find_on_host "$name"; then
  exec "$program" "$@"
fi
exec busybox "$name" "$@"
