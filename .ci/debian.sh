# shellcheck shell=bash
# For scripts that make a Debian from its packages. They run as root, on Debian or Ubuntu.

refuse() {
  printf '%s\n' "$@" >&2
  exit 2
}

has() { command -v "$1" > /dev/null; }

# need PROGRAM PACKAGE...: installs the packages if the host lacks the program.
need() {
  if has "$1"; then return; fi
  has apt-get || refuse "error: this machine lacks $1"
  apt-get update -qq
  apt-get install -qq --no-install-recommends --no-remove "${@:2}" < /dev/null
}

# The name of the host's release, if it is Debian.
host_suite() {
  if grep --quiet '^ID=debian$' /etc/os-release; then sed --quiet 's/^VERSION_CODENAME=//p' /etc/os-release; fi
}

# The host's mirrors as sources of a suite. Without any, mmdebstrap uses Debian's own.
apt_sources() {
  # shellcheck disable=SC2016 # apt expands them
  apt-get indextargets --no-release-info --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' |
    sed --quiet --regexp-extended "s/ $(host_suite)(-updates|-security)? main$/ $1\1 main/p" | sort --unique
}

# bootstrap SUITE TARGET [OPTION...]: makes a minimal Debian in a directory or a .tar file. The options are mmdebstrap's.
bootstrap() {
  local sources settings log
  need mmdebstrap mmdebstrap debian-archive-keyring
  mapfile -t sources < <(apt_sources "$1")
  mapfile -t settings < <(apt-config dump --no-empty | grep --extended-regexp '^Acquire::(https?::|Check-|Retries)')
  # In a namespace, so that no mount stays if it is killed.
  log=$(unshare --mount mmdebstrap --mode=root --variant=minbase --dpkgopt=force-unsafe-io \
    "${settings[@]/#/--aptopt=}" "${@:3}" "$1" "$2" "${sources[@]}" < /dev/null 2>&1) || refuse "$log"
}
