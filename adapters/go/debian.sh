# Shared by the scripts of the adapters in Go, which source it from their own directory.
#
# Go and the libraries are packages of Debian 13, because those of Debian 12 are years older. They are unpacked into a
# cache directory: that needs no root, and leaves the packages of the machine as they are.

system=$(basename "$PWD")
repository=$(cd ../.. && pwd)
packages=${XDG_CACHE_HOME:-$HOME/.cache}/seaworthy/go
toolchain=(golang-1.24-go=1.24. golang-1.24-src=1.24.)

# Prints the packages that are not unpacked yet, as patterns for apt: a security update changes the end of a version.
missing_packages() {
    for package in "${toolchain[@]}" $(<debian-packages); do
        [[ -e $packages/unpacked/$package ]] || echo "$package*"
    done
}

install_packages() {
    local missing mirror apt
    mapfile -t missing < <(missing_packages)
    ((${#missing[@]} > 0)) || return 0
    mkdir -p "$packages"/{unpacked,apt/lists/partial}
    cd "$packages/apt"
    mirror=$(. /etc/os-release && apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME")
    echo "deb [target=Packages signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror%%$'\n'*} trixie main" >sources.list
    apt=(apt-get -qq -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=- -o Dir::Cache="$PWD"
        -o Dir::State::Lists="$PWD/lists" -o Dir::State::Status=/dev/null -o APT::Sandbox::User="$(id -un)")
    "${apt[@]}" update
    "${apt[@]}" download "${missing[@]}"
    for archive in *.deb; do
        dpkg --extract "$archive" "$packages"
        rm "$archive"
    done
    (cd ../unpacked && touch "${missing[@]%\*}")
}

# Makes `go` use the unpacked packages. Debian ships libraries as a GOPATH, so the adapter must be inside of one too.
enter_gopath() {
    if [[ -n $(missing_packages) ]]; then
        echo "$system: Go or a library is missing; run adapters/$system/install" >&2
        exit 77
    fi
    export GOROOT=$packages/usr/lib/go-1.24 GOPATH=$repository/target/go:$packages/usr/share/gocode
    export PATH=$GOROOT/bin:$PATH GO111MODULE=off CGO_ENABLED=0 GOFLAGS=-buildvcs=false GOEXPERIMENT=synctest
    # Settings for another Go on this machine must not apply, nor make this one fetch another version.
    export GOENV=off GOTOOLCHAIN=local
    mkdir -p "$repository/target/go/src"
    ln -sfn "$repository/adapters" "$repository/target/go/src/seaworthy"
    cd "$repository/target/go/src/seaworthy/$system"
}

check_format() {
    gofmt -d . ../go | { ! grep .; }
}
