name: Nightly sweep

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read
  issues: write

concurrency: nightly

jobs:
  campaign:
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - run: cargo install --locked --path sim
      - name: Sweep seeds that no earlier night has had
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          seeds=100000000
          first=$((GITHUB_RUN_NUMBER * seeds))
          .ci/nightly swarm message-orders transitions staged leader-changes reconfigurations aftermaths storms \
            --for 1h --seeds "$first..$((first + seeds))" --html seaworthy.out/sweep.html
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: sweep
          path: seaworthy.out

  property-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - name: Run the property tests with new seeds and many cases
        env:
          PROPTEST_CASES: "200000"
        run: |
          set -o pipefail
          cargo metadata --no-deps --format-version 1 |
            jq -r '.workspace_default_members as $default | .packages[] | select(.id | IN($default[]))
              | select(any(.dependencies[]; .name == "proptest")) | "--package=" + .name' |
            FULL_TESTS=1 xargs sh -c 'cargo test --locked --release --lib --tests "$@" -- --include-ignored --skip public_data' sh

  long-steps:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    permissions:
      contents: read
    container:
      image: rust:1.100-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run --keep-going nightly

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - run: cargo test --locked --no-fail-fast

  # .ci/run compares processes of one build. This compares the profile of installed programs with a debug build.
  determinism:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - run: cargo build --locked && cargo build --locked --release
      - run: .ci/determinism target/release/seaworthy target/debug/seaworthy

  upgrade:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: rustup default 1.100
      - run: cargo build --locked -p seaworthy-server
      - name: Upgrade from the last release
        run: |
          release=$(cat .ci/last-release/commit)
          .ci/build-release "$release" --package seaworthy-server
          .ci/upgrade "target/releases/$release/target/debug/seaworthy-server" target/debug/seaworthy-server

  speed-beside-turmoil:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - run: cargo bench --locked -p seaworthy-adapters --features turmoil --bench turmoil

  # How many defects of other libraries and how many injected bugs the default search finds.
  search:
    runs-on: ubuntu-24.04
    container: docker.io/library/rust:1.100-bookworm
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - run: findings/scripts/run --install --check
      - run: findings/scripts/time_defects.py
      - run: target/release/seaworthy bugs
      - run: findings/scripts/run etcd etcd-async hashicorp --only sweeps

  # How many injected bugs the fuzzer finds, and whether it finds one in our Raft.
  fuzzer:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: bash .ci/install-cargo-fuzz.sh
      - run: cargo fuzz build -O --sanitizer none --no-trace-compares --fuzz-dir examples/fuzz yardstick_raft
      - run: |
          target=examples/fuzz/target/x86_64-unknown-linux-gnu/release/yardstick_raft
          examples/yardstick/measure $target "sweep-in $target" --bugs mistake_{13..33..2} --together 11 --rounds 5
      - run: cargo fuzz run -O --sanitizer none --no-trace-compares message_orders -- -max_total_time=1800
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: fuzzer-failure
          path: seaworthy.out
