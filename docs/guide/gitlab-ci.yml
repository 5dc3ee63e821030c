# An example for .gitlab-ci.yml: a run in four shards, one report of them, and the history of the scheduled pipelines.
# It has never been executed on GitLab; see ci.md. Set the first two variables.
variables:
  GAUNTLET_REPOSITORY: https://github.com/OWNER/gauntlet
  DEPLOYMENT: deploy/overlays/production

stages: [build, run, merge, history]

default:
  image: debian:12-slim
  before_script:
    - export PATH="$CI_PROJECT_DIR/.gauntlet/build/bin:$PATH"

# Cargo builds nothing if the cache has the same commit.
build:
  stage: build
  image: rust:1-bookworm
  script:
    - cargo install --locked --git "$GAUNTLET_REPOSITORY" --root .gauntlet/build gauntlet
  cache:
    key: gauntlet-build
    paths: [.gauntlet/build]
  artifacts:
    paths: [.gauntlet/build/bin]
    expire_in: 1 week

# Needs a privileged runner. Gauntlet installs the other packages that it needs.
run:
  stage: run
  parallel: 4
  timeout: 2h
  variables:
    # On a volume: the container's own files are an overlay, on which a cluster cannot mount its own.
    GAUNTLET_STATE_DIR: $CI_BUILDS_DIR/gauntlet-state
    GAUNTLET_CACHE_DIR: $CI_PROJECT_DIR/.gauntlet/programs
  script:
    - apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
    - gauntlet run "$DEPLOYMENT" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --report "shards/$CI_NODE_INDEX"
  cache:
    key: gauntlet-programs-$CI_NODE_INDEX
    paths: [.gauntlet/programs]
    when: always
  artifacts:
    when: always
    paths: [shards]
    expire_in: 1 week

# A job gets the artefacts of all earlier stages.
merge:
  stage: merge
  when: always
  script:
    - gauntlet merge shards --report gauntlet-reports
  artifacts:
    when: always
    # The attachments in junit.xml point into this directory.
    paths: [gauntlet-reports]
    reports:
      junit: gauntlet-reports/*/junit.xml

history:
  stage: history
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
      when: always
  dependencies: [build, merge]
  # One job at a time changes the cache.
  resource_group: gauntlet-history
  script:
    - mkdir --parents .gauntlet/history
    - (cd gauntlet-reports && cp --parents --preserve=timestamps ./*/events.jsonl ../.gauntlet/history)
    - find .gauntlet/history -name events.jsonl -mtime +60 -delete
    - gauntlet history .gauntlet/history --into gauntlet-history
  cache:
    key: gauntlet-history-$CI_COMMIT_REF_SLUG
    paths: [.gauntlet/history]
    when: always
  artifacts:
    paths: [gauntlet-history]
