name: Tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # The adapters install their libraries from Debian 12.
      image: rust:1.100-bookworm
      # The tests of the server kill processes, and create network namespaces and loop devices.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # .ci/last-release and .ci/lint read earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/toolchains
      - name: Install tools
        run: |
          git config --global --add safe.directory "$PWD"
          rustup component add clippy rustfmt
      - run: .ci/run
