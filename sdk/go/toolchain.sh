# shellcheck shell=bash
# Shared by the scripts of the adapters in Go, which source it from their own directory.
#
# They need Go 1.26: etcd's Raft asks for it, and the adapter of hashicorp/raft changes its runtime. If the machine has
# another Go or none, `install` takes it from conda-forge into a cache directory. GOTOOLCHAIN would not do: it puts Go
# into the module cache, where `go build -overlay` refuses to replace files.

cached_go=${XDG_CACHE_HOME:-$HOME/.cache}/seaworthy/go-1.26
# A GOROOT of another Go must not apply to this one.
unset GOROOT
export GOTOOLCHAIN=local GOWORK=off CGO_ENABLED=0 GOFLAGS=-buildvcs=false
[[ ! -x $cached_go/bin/go ]] || PATH=$cached_go/bin:$PATH

has_go() {
    [[ $(cd / && go env GOVERSION 2>/dev/null) =~ ^go1\.26($|[^0-9]) ]]
}

require_go() {
    has_go && return
    echo "Go 1.26 is missing; install it, or install micromamba and run findings/adapters/${PWD##*/}/install" >&2
    exit 77
}

install_go_and_modules() {
    local installer
    if ! has_go && installer=$(command -v micromamba || command -v conda); then
        "$installer" create --quiet --yes --prefix "$cached_go" --override-channels --channel conda-forge go-nocgo=1.26
        PATH=$cached_go/bin:$PATH
    fi
    require_go
    go mod download
}

check_format() {
    "$(go env GOROOT)/bin/gofmt" -d . | { ! grep .; }
}
