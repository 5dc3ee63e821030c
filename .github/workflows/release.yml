# On a tag, releases the binary, its Debian package, the agent image and the Gauntlet image, for both platforms.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    strategy:
      matrix:
        include:
          # Build against the oldest available C library: the binary also runs with newer ones.
          - {runner: ubuntu-22.04, arch: amd64}
          - {runner: ubuntu-22.04-arm, arch: arm64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
      - run: cargo build --release --locked --package gauntlet
      - name: Pack the program
        env:
          ARCH: ${{ matrix.arch }}
          VERSION: ${{ github.ref_name }}
        run: |
          set -euo pipefail
          mkdir image packages
          cp target/release/gauntlet image/
          tar --create --gzip --file "gauntlet-linux-$ARCH.tar.gz" --directory image gauntlet
          sha256sum "gauntlet-linux-$ARCH.tar.gz" > "gauntlet-linux-$ARCH.tar.gz.sha256"
          packaging/deb image/gauntlet "$VERSION" packages
      - name: Test the package without the source tree
        run: |
          set -euo pipefail
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends ./packages/gauntlet_*.deb
          cd /
          gauntlet list --system cordum
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: Build and push the images
        env:
          IMAGE: ghcr.io/${{ github.repository }}
          TAG: ${{ github.ref_name }}-${{ matrix.arch }}
        run: |
          set -euo pipefail
          docker build --file kind/Dockerfile --tag "${IMAGE,,}/agent:$TAG" image
          docker build --file packaging/Dockerfile --tag "${IMAGE,,}:$TAG" packages
          docker run --rm --privileged "${IMAGE,,}:$TAG" run cordum --only redis.failover
          docker push "${IMAGE,,}/agent:$TAG"
          docker push "${IMAGE,,}:$TAG"
      - uses: actions/upload-artifact@v4
        with:
          name: gauntlet-linux-${{ matrix.arch }}
          path: |
            gauntlet-linux-*
            packages/gauntlet_*.deb
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          merge-multiple: true
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: One image for both platforms
        env:
          IMAGE: ghcr.io/${{ github.repository }}
          TAG: ${{ github.ref_name }}
        run: |
          set -euo pipefail
          for image in "${IMAGE,,}" "${IMAGE,,}/agent"; do
            docker buildx imagetools create --tag "$image:$TAG" "$image:$TAG-amd64" "$image:$TAG-arm64"
          done
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ github.ref_name }}
        run: >-
          gh release create "$TAG" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
          gauntlet-linux-* packages/gauntlet_*.deb
