# Runs on every change: the checks that CONTRIBUTING.md requires, ending with the README's test command.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cargo/registry
            target
          key: ${{ runner.os }}-${{ hashFiles('Cargo.lock') }}
          restore-keys: ${{ runner.os }}-
      - uses: taiki-e/install-action@ba47c86ac325773530516bb756137ac718732518 # v2.86.5
        with: {tool: cargo-deny}
      - name: Allow user namespaces, which AppArmor denies to the ordinary users of tests
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      # Embedded clusters need root; the tests install the other prerequisites. No test may be skipped for a missing
      # prerequisite, or a job could pass without testing anything.
      - run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup" GAUNTLET_REQUIRE_ALL=1
          bash .ci/run
      - if: always()
        # The cache is saved by an ordinary user.
        run: sudo chown -R "$USER" target "$HOME/.cargo"
  # Needs builds of its own, so it runs beside .ci/run.
  docs-and-features:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: cargo clippy --workspace --all-targets --all-features -- -D warnings
      # Links to private modules are allowed: the documentation is for contributors.
      - run: cargo doc --workspace --lib --no-deps --all-features --document-private-items
        env:
          RUSTDOCFLAGS: -D warnings -A rustdoc::private_intra_doc_links
  # Builds the documentation's site and checks its links. The artifact is ready for GitHub Pages, but is not deployed.
  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: taiki-e/install-action@ba47c86ac325773530516bb756137ac718732518 # v2.86.5
        with: {tool: 'mdbook@0.5.2,lychee@0.23.0'}
      - run: .ci/site
        env:
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: site, path: target/site}
  # Known vulnerabilities are published without a change here, so this is not a part of .ci/run.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: taiki-e/install-action@ba47c86ac325773530516bb756137ac718732518 # v2.86.5
        with: {tool: cargo-deny}
      - run: cargo deny check advisories
