name: Security advisories

on:
  schedule:
    - cron: "43 3 * * *"
  push:
    branches: [main]
    paths: ["**/Cargo.lock"]
  pull_request:
    paths: ["**/Cargo.lock"]
  # Before each release.
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: rustup default 1.100
      - run: .ci/advisories
