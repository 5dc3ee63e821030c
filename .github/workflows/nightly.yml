# Every night: all scenarios on real clusters of each supported version of Kubernetes, and of one with three control
# planes. The summary of a job names the seed; the artefact is the run's folder.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: Random seed, to reproduce an earlier run
        default: ""
      scenarios:
        description: Scenarios to run, separated by spaces; by default all
        default: ""
permissions:
  contents: read
jobs:
  # All parts, on embedded clusters; .ci/run has only the short parts.
  scenarios:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          cargo test -p scenarios --test e2e -- --include-ignored 'parts::'
  # Every overlay as a whole, on embedded clusters. harness/tests/workflows.rs lists those that are meant to fail.
  overlays:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        include:
          - {system: catalog, overlay: production}
          - {system: catalog, overlay: unlisted-backup}
          - {system: cordum, overlay: base}
          - {system: cordum, overlay: helm}
          - {system: cordum, overlay: local}
          - {system: cordum, overlay: production}
          - {system: gorax, overlay: development}
          - {system: gorax, overlay: production}
          - {system: gorax, overlay: staging}
          - {system: guestbook, overlay: production}
          - {system: kosmos, overlay: canary}
          - {system: kosmos, overlay: canary-standin}
          - {system: kosmos, overlay: production}
          - {system: kosmos, overlay: staging}
          - {system: kosmos-control-plane, overlay: cluster}
          - {system: kosmos-control-plane, overlay: etcd}
          - {system: ledger, overlay: production}
          - {system: ledger, overlay: single}
          - {system: nexus, overlay: base}
          - {system: pinboard, overlay: notes}
          - {system: pinboard, overlay: reloading}
          - {system: pinboard, overlay: restarting}
          - {system: pinboard, overlay: sentinel}
          - {system: volundr, overlay: alternatives}
          - {system: volundr, overlay: development}
          - {system: volundr, overlay: production}
          - {system: volundr, overlay: required}
          - {system: voting, overlay: production}
    steps:
      - uses: actions/checkout@v5
      - run: cargo build --locked --package gauntlet
      - run: sudo target/debug/gauntlet run ${{ matrix.system }} --overlay ${{ matrix.overlay }} --report gauntlet-reports
      - if: always()
        run: sudo chown --recursive "$USER" gauntlet-reports
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: gauntlet-embedded-${{ matrix.system }}-${{ matrix.overlay }}
          path: gauntlet-reports
          if-no-files-found: warn
  # The bundled systems with the official images of their stores and tools, in place of packaged programs.
  official-images:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        system: [catalog, cordum, gorax, kosmos, nexus, pinboard, volundr]
    steps:
      - uses: actions/checkout@v5
      - run: cargo build --locked --package gauntlet
      - run: sudo target/debug/gauntlet run ${{ matrix.system }} --pull missing --report gauntlet-reports
      - if: always()
        run: sudo chown --recursive "$USER" gauntlet-reports
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: gauntlet-official-images-${{ matrix.system }}
          path: gauntlet-reports
          if-no-files-found: warn
  # What else .ci/run leaves out: every mutant, faults that have no effect, the agent's image, another scanner for secrets,
  # scenarios with faults as an ordinary user, and the slow tests of the other crates.
  slow-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
      - name: Install the Kyverno CLI, which mutants of policies need
        run: |
          conda create --yes --prefix "$RUNNER_TEMP/kyverno" --override-channels --channel conda-forge kyverno-cli
          sudo install "$RUNNER_TEMP/kyverno/bin/kyverno" /usr/local/bin/
      - run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          cargo test --no-fail-fast -p gauntlet -p scenarios --test agent_image --test e2e -- --include-ignored --skip 'parts::'
      # One at a time: beside other clusters, stores would not recover within the time that their contract allows.
      - if: always()
        run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          cargo test --no-fail-fast -p gauntlet --test live --test kind --test cleanup --test defects --test programs -- --include-ignored --test-threads=1
      - if: always()
        run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          cargo test --no-fail-fast --workspace --exclude gauntlet --exclude scenarios --all-features --tests -- --include-ignored
  # Checks that each mutant breaks the intended promise, which its test does not verify.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        system: [catalog, cordum, gorax, guestbook, kosmos, kosmos-control-plane, ledger, nexus, pinboard, volundr, voting]
    steps:
      - uses: actions/checkout@v5
      - name: Install the Kyverno CLI, which mutants of policies need
        run: |
          conda create --yes --prefix "$RUNNER_TEMP/kyverno" --override-channels --channel conda-forge kyverno-cli
          sudo install "$RUNNER_TEMP/kyverno/bin/kyverno" /usr/local/bin/
      - run: cargo build --locked --package gauntlet
      - run: sudo target/debug/gauntlet audit ${{ matrix.system }}
  # The scenarios that stop a control plane, with their mutants. No embedded cluster has one of several nodes.
  control-plane:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      # Also installs kind for the next steps.
      - uses: ./.github/actions/run
        with:
          system: kosmos-control-plane
          overlay: cluster
          kind-config: three-control-planes
          artifact: gauntlet-control-plane
      - run: cargo build --locked --package gauntlet
      - run: target/debug/gauntlet audit kosmos-control-plane --only control-plane. --healthy 0 --kind-config three-control-planes
  # The newer of the Debian releases that the README lists. The other jobs run on Ubuntu.
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: cargo build --locked --package gauntlet
      - run: sudo apt-get update && sudo apt-get install --yes debootstrap
      - run: sudo .ci/debian trixie target/debug/gauntlet --only network.matrix,redis.failover,nats.peer-loss
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: gauntlet-debian
          path: target/debian
          if-no-files-found: warn
  run:
    name: ${{ matrix.system }} ${{ matrix.kubernetes }} ${{ matrix.kind-config }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    permissions:
      contents: read
      checks: write
    strategy:
      fail-fast: false
      matrix:
        system: [cordum]
        kubernetes: ["1.30", "1.31", "1.32", "1.33", "1.34", "1.35", "1.36", "1.37"]
        kind-config: [cluster]
        include:
          - {system: cordum, kubernetes: "1.36", kind-config: three-control-planes}
          - {system: gorax, kubernetes: "1.36", kind-config: cluster}
          - {system: kosmos, kubernetes: "1.36", kind-config: cluster}
          - {system: kosmos-control-plane, kubernetes: "1.36", kind-config: three-control-planes}
          - {system: nexus, kubernetes: "1.36", kind-config: cluster}
          # Volundr needs ReadWriteMany volumes, which kind lacks. The jobs `overlays` and `audit` run it.
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/run
        with:
          system: ${{ matrix.system }}
          kubernetes: ${{ matrix.kubernetes }}
          kind-config: ${{ matrix.kind-config }}
          scenarios: ${{ inputs.scenarios }}
          seed: ${{ inputs.seed }}
          artifact: gauntlet-${{ matrix.system }}-${{ matrix.kubernetes }}-${{ matrix.kind-config }}
      - name: Publish the JUnit report
        if: always()
        uses: mikepenz/action-junit-report@v5
        with:
          report_paths: gauntlet-reports/*/junit.xml
          check_name: ${{ matrix.system }} ${{ matrix.kubernetes }} ${{ matrix.kind-config }}
          # The run step has already failed the job if a promise was broken.
          fail_on_failure: false
