# shellcheck shell=bash
# Shared by the scripts of the adapters in Go, which source it from their own directory.
#
# They need Go 1.27, the version whose runtime the SDK can make deterministic.

# A GOROOT of another Go must not apply to this one.
unset GOROOT
export GOTOOLCHAIN=local GOWORK=off CGO_ENABLED=0 GOFLAGS=-buildvcs=false

require_go() {
    [[ $(cd / && go env GOVERSION 2>/dev/null) =~ ^go1\.27($|[^0-9]) ]] && return
    echo "Go 1.27 is missing; install it" >&2
    exit 77
}

install_go_and_modules() {
    require_go
    go mod download
}

check_format() {
    "$(go env GOROOT)/bin/gofmt" -d . | { ! grep .; }
}
