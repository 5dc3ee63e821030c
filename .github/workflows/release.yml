# Builds and tests the archive, the Debian package and the images, for both architectures. A tag also publishes them.
name: release
on:
  push:
    tags: ["v*"]
  # So that a build that is broken, on arm64 above all, is found before a release.
  schedule:
    - cron: "43 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: Allow user namespaces, which AppArmor denies to the ordinary users of tests
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
        run: >-
          sudo env "PATH=$PATH" "CARGO_HOME=$HOME/.cargo" "RUSTUP_HOME=$HOME/.rustup"
          packaging/release --tag "$TAG" files
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: gauntlet-${{ runner.arch }}
          path: files
          retention-days: 7
  publish:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      TAG: ${{ github.ref_name }}
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          merge-multiple: true
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: Push the images, each with one name for both architectures
        run: |
          push() {
            for architecture in amd64 arm64; do
              docker load --input "$1-image-$architecture.tar.gz"
              docker tag "$1:$TAG" "$2:$TAG-$architecture"
              docker push "$2:$TAG-$architecture"
            done
            docker buildx imagetools create --tag "$2:$TAG" "$2:$TAG-amd64" "$2:$TAG-arm64"
          }
          push gauntlet "ghcr.io/${GITHUB_REPOSITORY,,}"
          push gauntlet-agent "ghcr.io/${GITHUB_REPOSITORY,,}/agent"
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$TAG" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes gauntlet*
