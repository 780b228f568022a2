# shellcheck shell=bash
# Installs cargo-fuzz, unless it is there. Jobs that need it at the same time wait for each other.
flock "${CARGO_HOME:-$HOME/.cargo}/.cargo-fuzz.lock" \
    sh -c 'command -v cargo-fuzz >/dev/null || cargo install cargo-fuzz --version 0.13.2 --locked --debug'
