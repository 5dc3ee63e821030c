# Installs the Debian packages that the arguments name, without starting their services or enabling them at boot.
#
# A package's scripts do both through a few helpers, which they find on dpkg's PATH. The replacements below record each
# new service as disabled, in the way of those helpers, so that a later upgrade of the package leaves it disabled.
set -eu
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
system=/usr/sbin:/usr/bin:/sbin:/bin
# Not in /tmp or /run, from which programs often may not be executed.
helpers=/var/cache/gauntlet/dpkg-helpers
mkdir -p $helpers

replace() {
  printf '#!/bin/sh\nPATH=%s\n%s\n' $system "$2" > "$helpers/$1"
  chmod 755 "$helpers/$1"
}

# with_word HELPER OLD NEW: the real helper, with one argument exchanged.
with_word() {
  replace "$1" "for word; do shift; [ \"\$word\" != $2 ] || word=$3; set -- \"\$@\" \"\$word\"; done; exec $1 \"\$@\""
}

with_word deb-systemd-helper enable update-state
with_word update-rc.d defaults defaults-disabled
replace deb-systemd-invoke :
replace invoke-rc.d :
# PostgreSQL's package would also create a database.
replace pg_createcluster :

apt-get update
apt-get install --yes --no-install-recommends -o DPkg::Path=$helpers:$system "$@"
