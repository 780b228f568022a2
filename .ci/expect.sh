# shellcheck shell=bash
# Runs a command, which must end with this exit code and print this text, unless that is empty.
# Its output stays in the file `output`.
expect() {
    local code=$1 text=$2 status=0
    shift 2
    "$@" >output 2>&1 || status=$?
    ((status == code)) && { [[ -z $text ]] || grep -qF -- "$text" output; } && return
    tail -n 60 output
    echo "$* has ended with $status; expected were $code and: $text" >&2
    exit 1
}
