#!/usr/bin/env bash
# The shell steps of action.yml, one function each: steps.sh STEP
set -euo pipefail
shopt -s nullglob

KIND_VERSION=v0.33.0
RUNS_IN_HISTORY=30

sources=$(cd "$(dirname "$0")/../../.." && pwd)
work=$RUNNER_TEMP/gauntlet
program=$work/bin/gauntlet
# Root's defaults. A cluster's programs run under other ids, which need not be able to enter the runner's home.
programs=${GAUNTLET_CACHE_DIR:-/var/cache/gauntlet}
images=${GAUNTLET_STATE_DIR:-/var/lib/gauntlet}/images

output() { echo "$1=$2" >> "$GITHUB_OUTPUT"; }
digest() { sha256sum | cut --characters 1-32; }
refuse() { echo "error: $1" >&2; exit 2; }

# Saves the files at these URLs in $work.
download() {
  curl --fail --fail-early --silent --show-error --location --retry 3 --output-dir "$work" --remote-name-all "$@"
}

architecture() {
  case "$(uname -m)" in
    x86_64) echo amd64 ;;
    aarch64) echo arm64 ;;
    *) refuse "there is no download for $(uname -m)" ;;
  esac
}

# Runs its arguments with the variables that it reads from standard input, except those that say who the user is.
# Bash cannot export every name, so `env` sets the others.
# shellcheck disable=SC2016
WITH_VARIABLES='
  while IFS= read -r -d "" gauntlet_variable; do
    case $gauntlet_variable in USER=* | LOGNAME=* | SUDO_*) continue ;; esac
    export -- "$gauntlet_variable" 2> /dev/null || set -- "$gauntlet_variable" "$@"
  done
  exec env "$@" < /dev/null'

# Sets `as_root` to what precedes a command for this cluster. Without passwordless sudo, an embedded cluster is that of
# an ordinary user. The job's variables, such as proxies and credentials, reach the command on standard input: sudo-rs
# ignores a bare --preserve-env, and sudo logs the values of the variables that such an option lists.
choose_user() {
  as_root=()
  if [ "${CLUSTER-}" = embedded ] && [ "$(id -u)" != 0 ] && sudo --non-interactive true 2> /dev/null; then
    as_root=(sudo bash -c "$WITH_VARIABLES" bash)
  fi
}

# Prints what a command that begins with `as_root` reads.
variables() { if [ ${#as_root[@]} != 0 ]; then env --null; fi; }

# Writes the command line to $work/arguments, and the decisions for the other steps to the outputs.
plan() {
  local words word previous='' cluster=embedded artifact=$INPUT_ARTIFACT
  rm --recursive --force "$work/shards" "$work/history" "$work"/*.tar
  mkdir --parents "$work/bin"
  echo "$work/bin" >> "$GITHUB_PATH"

  # xargs knows quotes and backslashes, and expands nothing.
  xargs --no-run-if-empty printf '%s\0' <<< "$INPUT_ARGS" > "$work/arguments" ||
    refuse "a quote in 'args' is not closed"
  mapfile -d '' words < "$work/arguments"
  for word in "${words[@]}"; do
    case "$previous=$word" in --cluster=*) cluster=$word ;; esac
    case $word in
      --cluster=*) cluster=${word#*=} ;;
      # An audit has no --cluster.
      --kind-config | --kind-config=*) cluster=kind ;;
    esac
    previous=$word
  done
  case $INPUT_COMMAND in
    run) ;;
    audit) [ ${#words[@]} != 0 ] || refuse "'args' must name the system to audit" ;;
    merge) cluster='' words+=("$work/shards") ;;
    install) cluster='' ;;
    *) refuse "'command' must be run, audit, merge or install" ;;
  esac
  # Later steps upload and cache that directory, and would follow a link that a pull request has put there.
  if [[ $INPUT_REPORT != /* ]] && { [ -n "$(git ls-files -- "$INPUT_REPORT" 2> /dev/null)" ] ||
    [ "$(realpath -m -- "$INPUT_REPORT")" != "$(realpath -m --no-symlinks -- "$INPUT_REPORT")" ]; }; then
    refuse "the repository has files or a link at $INPUT_REPORT; name another directory in 'report'"
  fi
  words+=(--report "$INPUT_REPORT")
  if [ -n "$INPUT_SHARD" ]; then
    [[ -n $cluster && $INPUT_SHARD =~ ^[0-9]+/[0-9]+$ ]] || refuse "'shard' is for run and audit, and looks like 2/4"
    words+=(--shard "$INPUT_SHARD")
    artifact+=.shard-${INPUT_SHARD%/*}
  elif [ "$INPUT_COMMAND" != audit ]; then
    output history "$INPUT_HISTORY"
    # Each step has a file of its own, so `run` adds the value.
    words+=(--summary)
  fi
  printf '%s\0' "$INPUT_COMMAND" "${words[@]}" > "$work/arguments"
  output cluster "$cluster"
  output artifact "$artifact"

  # hashFiles sees only the workspace, and an action's own files are outside of it.
  local platform sum week
  platform=$({ uname -m; grep --extended-regexp '^(ID|VERSION_ID)=' /etc/os-release; } | digest)
  sum=$(cd "$sources" && find Cargo.toml Cargo.lock harness kind scenarios -type f -print0 |
    LC_ALL=C sort --zero-terminated |
    xargs --null sha256sum | digest)
  output build-key "gauntlet-build/$platform/$sum"
  # A self-hosted runner keeps them on its disk. The caches start empty each week, which drops what is no longer used.
  if [ "$cluster" = embedded ] && [ "${RUNNER_ENVIRONMENT-}" = github-hosted ]; then output cache "$INPUT_CACHE"; fi
  week=$(date --utc +%G-%V)
  output programs-prefix "gauntlet-programs/$platform/$week/"
  output images-key "gauntlet-images/$platform/$INPUT_ARTIFACT/$week"
}

# Downloads the archive that packaging/release builds, verifies its checksum, and unpacks the program.
install_release() {
  local version archive url expected
  version=${INPUT_VERSION:-v$(sed --quiet 's/^version = "\(.*\)"$/\1/p' "$sources/Cargo.toml")}
  [[ $version =~ ^v[0-9][0-9A-Za-z.+-]*$ ]] || refuse "'version' must be a release, such as v0.1.0, or 'source'"
  archive=gauntlet-linux-$(architecture).tar.gz
  url=$GITHUB_SERVER_URL/$INPUT_REPOSITORY/releases/download/$version/$archive
  download "$url" "$url.sha256" ||
    refuse "cannot download $url or its checksum. Set 'version' to a published release, or to 'source'"
  expected=$(cut --delimiter ' ' --fields 1 "$work/$archive.sha256")
  [ "$(sha256sum < "$work/$archive")" = "$expected  -" ] || refuse "$archive does not match its published checksum"
  tar --extract --file "$work/$archive" --directory "$work/bin" gauntlet
  "$program" --version
}

build() {
  cd "$sources"
  cargo build --release --locked --package gauntlet --target-dir "$work/target"
  install "$work/target/release/gauntlet" "$program"
  # Clusters need the space.
  rm --recursive --force "$work/target"
}

install_kind() {
  local file
  file=kind-linux-$(architecture)
  download "https://github.com/kubernetes-sigs/kind/releases/download/$KIND_VERSION/$file"{,.sha256sum}
  cd "$work"
  sha256sum --check "$file.sha256sum"
  install "$file" bin/kind
}

# Runs Gauntlet, sets the action's outputs, and exits with Gauntlet's exit code.
run() {
  local arguments earlier child code=0
  mapfile -d '' arguments < "$work/arguments"
  if [ "${arguments[-1]}" = --summary ]; then arguments+=("$GITHUB_STEP_SUMMARY"); fi
  choose_user
  earlier=$(printf '%s\n' "$INPUT_REPORT"/*/)
  output started true
  # A cancelled job signals only this shell, which passes the signal on so that Gauntlet removes its clusters.
  # Without `env`, a command in the background would ignore SIGINT.
  env --default-signal=INT "${as_root[@]}" "$program" "${arguments[@]}" < <(variables) &
  child=$!
  trap 'kill -INT "$child" || true' INT
  trap 'kill -TERM "$child" || true' TERM
  # A signal ends `wait` while Gauntlet is still cleaning up.
  while [ -e "/proc/$child" ]; do wait "$child" || true; done
  wait "$child" || code=$?
  output_result "$code"
  output_reports "$earlier"
  return "$code"
}

output_result() {
  output exit-code "$1"
  case $1 in
    0) output verdict passed ;;
    1) output verdict failed ;;
    *) output verdict inconclusive ;;
  esac
}

# Finds the newest directory of reports. The argument lists the directories that existed before the run.
output_reports() {
  local directory newest=''
  for directory in "$INPUT_REPORT"/*/; do
    if grep --quiet --fixed-strings --line-regexp -- "$directory" <<< "$1"; then continue; fi
    if [[ -z $newest || $directory -nt $newest ]]; then newest=${directory%/}; fi
  done
  [ -n "$newest" ] || return 0
  output report-directory "$newest"
  if [ -f "$newest/junit.xml" ]; then output junit-file "$newest/junit.xml"; fi
}

# Returns root's files to the runner's user, and removes the clusters of a run that was killed.
clean() {
  local directory
  choose_user
  for directory in "$INPUT_REPORT" "$HOME/.cache" "$HOME/.conda"; do
    if [ ${#as_root[@]} != 0 ] && [ -d "$directory" ]; then
      sudo chown --recursive --from 0 "$(id -u):$(id -g)" -- "$directory"
    fi
  done
  case $CLUSTER in embedded | kind) "${as_root[@]}" "$program" clean --cluster "$CLUSTER" < <(variables) ;; esac
}

add_to_history() {
  local events directory added=''
  for events in "$INPUT_REPORT"/*/events.jsonl; do
    directory=${events%/*}
    install -D --mode 0644 --preserve-timestamps -- "$events" "$work/history/${directory##*/}/events.jsonl"
    added=true
  done
  # The step that wrote no run has already failed.
  [ -n "$added" ] || return 0
  find "$work/history" -name events.jsonl -printf '%T@ %h\n' | sort --numeric-sort --reverse |
    tail --lines "+$((RUNS_IN_HISTORY + 1))" | cut --delimiter ' ' --fields 2- |
    xargs --no-run-if-empty --delimiter '\n' rm --recursive
  output added true
  "$program" history "$work/history" --last "$RUNS_IN_HISTORY" --into "$INPUT_REPORT/history" \
    --summary "$GITHUB_STEP_SUMMARY"
}

# actions/cache works as the runner's user. It could not read the layers of images, and would lose their owners,
# device files and extended attributes. So it gets archives that root has made.
archive() { sudo tar --numeric-owner --xattrs --xattrs-include '*' "$@"; }

unpack_into() {
  if [ -f "$2" ]; then
    # An earlier step of this job may have filled the directory.
    if [ ! -e "$1" ]; then sudo mkdir --parents "$1" && archive --extract --file "$2" --directory "$1"; fi
    rm "$2"
  fi
}

unpack() {
  unpack_into "$programs" "$work/programs.tar"
  unpack_into "$images" "$work/images.tar"
}

pack() {
  local key releases=("$programs"/*/)
  # All jobs share the programs: one that has fetched another saves a new entry.
  key=$PROGRAMS_PREFIX$(printf '%s\n' "${releases[@]}" | digest)
  if [ ${#releases[@]} != 0 ] && [ "$key" != "$PROGRAMS_RESTORED" ]; then
    archive --create --directory "$programs" . > "$work/programs.tar"
    output programs-key "$key"
  fi
  # Without the directory `names`, each run asks the registry for its tags, and never tests an image that a tag has left.
  if [ -z "$IMAGES_RESTORED" ] && [ -n "$(sudo ls "$images/layers" 2> /dev/null)" ]; then
    archive --create --directory "$images" index layers > "$work/images.tar"
    output images true
  fi
}

"$1"
