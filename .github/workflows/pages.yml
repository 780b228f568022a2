# Publishes the playground, with the book in its folder book/.
# It publishes only when a person starts it: the book shows defects of other libraries (.ci/README.md, "Release").
# Once per repository: Settings → Pages → Source: GitHub Actions.
name: pages

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: pages-${{ github.ref }}

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # For wasm-opt and mdBook.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: rustup default 1.100 && rustup target add wasm32-unknown-unknown
      - run: cargo build --release
      - run: docs/playground/build
      - run: docs/playground/test target/release/seaworthy
      - run: docs/build
      - run: cp -R target/book target/site/book
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/site

  publish:
    if: github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main'
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
