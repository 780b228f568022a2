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
      image: rust:1.95-bookworm
      # The tests of the server kill processes, and create network namespaces and loop devices.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Playwright needs Node.js 20 or later, and Debian 12 has 18.
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - name: Install tools
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update -q
          apt-get install -qy iproute2 jq
          rustup component add clippy rustfmt
          rustup toolchain install nightly --profile minimal
      - run: .ci/run
