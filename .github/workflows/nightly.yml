# Every night: all scenarios on real clusters of each supported version of Kubernetes.
# Long runs and the audits are split into shards. The summary of a whole or merged run names the seed and
# compares it with earlier nights; its artefact has the run's directory and that history.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      args:
        description: Further options of `gauntlet run`, such as --seed 7 --only redis; such runs stay out of the history
        default: ""
permissions:
  contents: read
jobs:
  # Builds once, and the jobs that use the action find the program in the cache.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: ./.github/actions/run
        with: {command: install, version: source}
  # The default run passes an ordinary application, and names each of its planted defects.
  planted-defects:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: sudo apt-get update && sudo apt-get install --yes python3-psycopg2 python3-redis
      - run: cargo build -p gauntlet
      - run: sudo scenarios/tests/deployments/notes/verify target/debug/gauntlet
  # Public Helm charts with their real programs: only their confirmed defects may fail.
  public-charts:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        chart: [coredns, gitea, nats, postgresql, redis-ha, traefik, valkey, vault]
        variant: [default, ha]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: ./.github/actions/run
        with: {command: install, version: source}
      - name: Install the tools that build images from packages
        run: |
          sudo apt-get update && sudo apt-get install --yes debian-archive-keyring mmdebstrap
          conda create --yes --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba
          sudo install "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
      - run: sudo env "PATH=$PATH" scenarios/charts/run gauntlet ${{ matrix.chart }} ${{ matrix.variant }} -o json > result.json
      - name: Each confirmed defect must still be found
        run: scenarios/charts/defects-found ${{ matrix.chart }} ${{ matrix.variant }} result.json
      - if: always()
        run: sudo chown -R "$USER" reports
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: gauntlet-chart-${{ matrix.chart }}-${{ matrix.variant }}
          path: reports
  # Kubernetes' own tests, against an embedded cluster of the default version.
  conformance:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        suite: [conformance, further]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: cargo build -p gauntlet
      - run: sudo env "PATH=$PATH" SUITE=${{ matrix.suite }} .ci/conformance target/debug/gauntlet
      - if: failure()
        run: sudo tail --lines 2000 target/${{ matrix.suite }}/log
  # The five experiments on kind, with a node image from packages: they must end as on embedded clusters.
  kind-experiments:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" kind/experiments
  # Every overlay as a whole, on embedded clusters. Those that are meant to fail are left out: gorax/printed,
  # kosmos/printed and guestbook/tutorial.
  overlays:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - {system: catalog, overlay: production}
          - {system: catalog, overlay: unlisted-backup}
          - {system: cordum, overlay: base}
          - {system: cordum, overlay: helm}
          - {system: cordum, overlay: local}
          - {system: cordum, overlay: production, shards: 4}
          - {system: gorax, overlay: development}
          - {system: gorax, overlay: production, shards: 2}
          - {system: gorax, overlay: staging}
          - {system: guestbook, overlay: production}
          - {system: kosmos, overlay: canary}
          - {system: kosmos, overlay: production, shards: 2}
          - {system: kosmos, overlay: staging}
          - {system: kosmos-control-plane, overlay: etcd}
          - {system: ledger, overlay: production}
          - {system: ledger, overlay: single}
          - {system: nexus, overlay: base, shards: 2}
          - {system: pinboard, overlay: events}
          - {system: pinboard, overlay: notes}
          - {system: pinboard, overlay: reloading}
          - {system: pinboard, overlay: restarting}
          - {system: pinboard, overlay: sentinel}
          - {system: volundr, overlay: alternatives}
          - {system: volundr, overlay: development}
          - {system: volundr, overlay: production, shards: 2}
          - {system: volundr, overlay: required}
          - {system: voting, overlay: production}
    uses: ./.github/workflows/qualify.yml
    with:
      gauntlet: ${{ github.repository }}
      gauntlet-ref: ${{ github.sha }}
      version: source
      args: ${{ matrix.system }} --overlay ${{ matrix.overlay }} ${{ inputs.args }}
      shards: ${{ matrix.shards || 1 }}
      artifact: gauntlet-embedded-${{ matrix.system }}-${{ matrix.overlay }}
      history: ${{ !inputs.args }}
  # The bundled systems with the official images of their stores and tools, in place of packaged programs.
  official-images:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        system: [catalog, cordum, gorax, kosmos, nexus, pinboard, volundr]
    uses: ./.github/workflows/qualify.yml
    with:
      gauntlet: ${{ github.repository }}
      gauntlet-ref: ${{ github.sha }}
      version: source
      args: ${{ matrix.system }} --pull missing ${{ inputs.args }}
      shards: 2
      artifact: gauntlet-official-images-${{ matrix.system }}
      history: ${{ !inputs.args }}
  # The slow tests, without the runs of healthy systems, which the job `overlays` makes.
  slow-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: Allow user namespaces, which AppArmor denies to the ordinary users of tests
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          cargo test --workspace --tests --no-fail-fast -- --ignored --skip systems::runs::
      - if: always()
        run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          cargo test --workspace --all-features --test integration -- agent::contained::
  # Every mutant must be detected by the check that it names.
  audit:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        system:
          [catalog, cordum, gorax, guestbook, kosmos, kosmos-control-plane, ledger, nexus, pinboard, volundr, voting]
        shard: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: ./.github/actions/run
        with:
          command: audit
          version: source
          args: ${{ matrix.system }}
          shard: ${{ matrix.shard }}
          artifact: gauntlet-audit-${{ matrix.system }}
  merge-audit:
    needs: [build, audit]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        system:
          [catalog, cordum, gorax, guestbook, kosmos, kosmos-control-plane, ledger, nexus, pinboard, volundr, voting]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: ./.github/actions/run
        with:
          command: merge
          version: source
          artifact: gauntlet-audit-${{ matrix.system }}
  # The README's commands on the Debian releases that it lists. The other jobs run on Ubuntu.
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        suite: [bookworm, trixie]
        command: [run, test]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: Allow user namespaces, which AppArmor denies to the ordinary users of tests
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup"
          .ci/clean-root --suite ${{ matrix.suite }} ${{ matrix.command }}
      - if: always() && matrix.command == 'run'
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: gauntlet-debian-${{ matrix.suite }}
          path: reports
          if-no-files-found: warn
  # Debian's own kernel and systemd: as root, in a desktop's terminal, and in a privileged container on cgroup v2.
  virtual-machine:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" .ci/vm/run
      - if: always()
        run: sudo chown -R "$USER" target/vm/results
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: gauntlet-virtual-machine
          path: target/vm/results
  run:
    name: ${{ matrix.system }} ${{ matrix.kubernetes }}
    needs: build
    strategy:
      fail-fast: false
      matrix:
        system: [cordum]
        kubernetes: ["1.30", "1.31", "1.32", "1.33", "1.34", "1.35", "1.36", "1.37"]
        include:
          # `skip` names the tests that need an embedded cluster.
          - {system: cordum, skip: ",migration,runbook"}
          - {system: gorax, kubernetes: "1.36", skip: ",runbook"}
          - {system: kosmos, kubernetes: "1.36", skip: ",storage"}
          - {system: kosmos-control-plane, kubernetes: "1.36"}
          - {system: nexus, kubernetes: "1.36", skip: ",troubleshooting"}
          - {system: volundr, kubernetes: "1.36"}
    uses: ./.github/workflows/qualify.yml
    with:
      gauntlet: ${{ github.repository }}
      gauntlet-ref: ${{ github.sha }}
      version: source
      args: >-
        ${{ matrix.system }} --cluster kind ${{ inputs.args }}
        --skip store.power-loss,dependency.slow,disk.full${{ matrix.skip }}
      kubernetes: '["${{ matrix.kubernetes }}"]'
      shards: 2
      artifact: gauntlet-${{ matrix.system }}-cluster
      history: ${{ !inputs.args }}
