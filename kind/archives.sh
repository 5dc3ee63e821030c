# shellcheck shell=bash
# For scripts that write images without Docker. They run as root, from the top of the repository.
source .ci/debian.sh

[ "$EUID" = 0 ] || refuse 'error: only root can make a Debian from its packages'
need jq jq
umask 022
work=$(mktemp --directory --tmpdir=/var/tmp gauntlet-images.XXXXXX)
trap 'rm --recursive --force --one-file-system "$work"' EXIT
chmod 755 "$work"
root=$work/root

# debian PACKAGE...: makes a Debian with these packages in $root.
debian() {
  bootstrap trixie "$root" --include="$*" --dpkgopt='path-exclude=/usr/share/'{doc,info,locale,man}'/*'
  # These have the host's settings, perhaps with the password of a proxy.
  rm --force "$root"/etc/{apt/apt.conf.d/99mmdebstrap,apt/sources.list,resolv.conf,hostname}
}

# collect DIRECTORY FILE...: copies files of $root to the same paths in a directory, with the libraries that they need.
collect() {
  local libraries
  mapfile -t libraries < <(chroot "$root" ldd "${@:2}" 2> /dev/null | grep --only-matching '/[^ ]* (' | tr -d ' (')
  mkdir --parents "$1"
  printf '%s\n' "${@:2}" "${libraries[@]}" | sort --unique | cut --characters=2- |
    chroot "$root" tar --create --dereference --files-from=- | tar --extract --directory="$1"
}

# pack DIRECTORY ARCHIVE NAME SETTINGS [NAME SETTINGS]...: writes images of a directory in the format of `docker save`.
# SETTINGS are the `config` of the OCI image specification, as an expression of jq.
pack() {
  local archive=$2 stage layer
  stage=$(mktemp --directory --tmpdir="$work")
  tar --create --numeric-owner --exclude='./dev/*' --directory="$1" --file="$stage/layer.tar" .
  layer=$(sha256sum < "$stage/layer.tar")
  while shift 2 && [ $# -gt 0 ]; do
    jq --null-input --arg architecture "$(dpkg --print-architecture)" --arg layer "sha256:${layer%% *}" '{
      $architecture, os: "linux", rootfs: {type: "layers", diff_ids: [$layer]},
      config: ({Env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]} + '"$2"')
    }' > "$stage/$#.json"
    jq --null-input --arg name "$1" --arg Config "$#.json" '{$Config, RepoTags: [$name], Layers: ["layer.tar"]}'
  done | jq --slurp . > "$stage/manifest.json"
  (cd "$stage" && tar --create -- *) > "$archive.part"
  mv "$archive.part" "$archive"
  rm --recursive "$stage"
}
