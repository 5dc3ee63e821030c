# The functions of all scripts that restore a dump. They use only what is built into a POSIX shell.

# Copies the lines of /work/log that contain one of these patterns to standard error. Fails if there are none.
logged() {
  missing=1
  while IFS= read -r line || [ -n "$line" ]; do
    for pattern; do
      case $line in *$pattern*)
        printf '%s\n' "$line" >&2
        missing=0
        break
        ;;
      esac
    done
  done < /work/log
  return $missing
}

# Ends the script with the lines of the log that contain one of these patterns, or else with the whole log.
fail() {
  logged "$@" || logged ''
  exit 1
}

# Pauses between two looks at a server that is starting, if the image can.
pause() { sleep 0.1 2> /dev/null || true; }

