# shellcheck shell=bash
# Installs the tools of the scripts in this folder, which source this file from the root of the repository.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/seaworthy
work=$PWD/target/portability
mkdir -p "$work"

fail() {
    echo "$1" >&2
    exit 1
}

# Usage: install_packages PROGRAM=PACKAGE...
install_packages() {
    local pair missing=()
    for pair; do
        type -P "${pair%=*}" >/dev/null || missing+=("${pair#*=}")
    done
    ((${#missing[@]} > 0)) || return 0
    apt-get update -q
    DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=600 install -qy --no-install-recommends "${missing[@]}"
}

# Switches to a stable Rust from conda-forge, which has the standard libraries of other systems without needing rustup.
# It lags behind our `rust-version`, so its commands need --ignore-rust-version.
use_cross_compiler() {
    local version=1.96.0
    local prefix=$cache/cross-rust-$version
    local targets=(x86_64-unknown-linux-gnu aarch64-apple-darwin x86_64-pc-windows-msvc)
    local libraries=("${targets[@]/#/rust-std-}")
    # The only dependency that is left out is conda's own C compiler.
    [[ -x $prefix/bin/cargo ]] || micromamba create --quiet --yes --prefix "$prefix" --override-channels \
        --channel conda-forge --no-deps "rust=$version" "${libraries[@]/%/=$version}" || fail "cannot install Rust $version"
    export PATH=$prefix/bin:$PATH CARGO_TARGET_DIR=$work/target
}
