name: Release

on:
  push:
    tags: ["v*"]
  # On a branch, this only builds the archives and packages.
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-musl }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: macos-15, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    env:
      TARGET: ${{ matrix.target }}
      CARGO_PROFILE_DIST_DEBUG: "false"
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: rustup default 1.100 && rustup target add "$TARGET"
      - if: runner.os == 'Linux'
        run: sudo apt-get update -q && sudo apt-get install -qy musl-tools
      - run: cargo build --locked --profile dist --target "$TARGET" -p seaworthy-sim -p seaworthy-server
      - run: .ci/release-archive "target/$TARGET/dist" "seaworthy-$TARGET" "$TARGET"
      - name: Check that the tag is the version
        if: github.ref_type == 'tag'
        run: test "$("target/$TARGET/dist/seaworthy" --version)" = "seaworthy ${GITHUB_REF_NAME#v}"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: .ci/packaging/build --target "$TARGET" --out target/archives --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - run: .ci/packaging/test target/archives
      - name: Use the wheel with musl and with glibc
        if: runner.os == 'Linux'
        run: |
          for image in python:3.15-alpine python:3.15-slim; do
            docker run --rm --volume "$PWD/target/archives:/archives:ro" "$image" sh -ec '
              pip install --no-index /archives/*.whl
              python -c "import seaworthy_sim.testing"
              seaworthy sweep swarm --seeds 10'
          done
      - name: Keep one copy of the npm package that all platforms share
        if: matrix.target != 'x86_64-unknown-linux-musl'
        run: rm target/archives/seaworthy-sim-[0-9]*.tgz
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: |
            target/archives/*.tar.gz
            target/archives/*.whl
            target/archives/*.tgz
          if-no-files-found: error

  advisories:
    uses: ./.github/workflows/advisories.yml

  draft:
    if: github.ref_type == 'tag'
    needs: [build, advisories]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          path: archives
          merge-multiple: true
      - name: Draft the release, with its section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { found = $2 == version; next } found' CHANGELOG.md >notes.md
          test -s notes.md || { echo "CHANGELOG.md has no section for $GITHUB_REF_NAME"; exit 1; }
          (cd archives && sha256sum -- *.tar.gz *.whl *.tgz >SHA256SUMS)
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md archives/*
