#!/usr/bin/env bash
# A server that answers as in transcript.txt. It finds an input there by its `type`, `node` and `now`; a
# request by its `token` instead of `now`, because a client waits for a random time before it asks again.
# Each input goes to heard.jsonl. A `start` gets the field `process` there, which says how this process was started.
set -euo pipefail

# Sets `key` for an input. The `type` of an event or a command is none of these.
set_key() {
    local pattern moment=now
    [[ $1 != *'"token":'* ]] || moment=token
    key=
    for pattern in '"type":"(hello|reset|start|timeout|events|request)"' '"node":([0-9]+)' "\"$moment\":([0-9]+)"; do
        if [[ $1 =~ $pattern ]]; then key+=${BASH_REMATCH[1]}_; fi
    done
}

# Each output is in a variable named after its key, because bash 3.2 on macOS has no associative arrays.
# shellcheck disable=SC2034
output_reset_='{}'
while read -r mark line; do
    case $mark in
    '>') set_key "$line" ;;
    '<') printf -v "output_$key" %s "$line" ;;
    esac
done <transcript.txt

is_new=true
while read -r line; do
    set_key "$line"
    if [[ $key == start_* ]]; then
        # Any version may draw other random numbers.
        seed="\"seed\":${SEAWORTHY_START_SEED-}," placeholder='"seed":"SEAWORTHY_START_SEED",'
        line=${line/$seed/$placeholder}
        line="${line%\}},\"process\":{\"is_new\":$is_new,\"arguments\":\"${*-}\"}}"
    fi
    is_new=false
    printf '%s\n' "$line" >>heard.jsonl
    output=output_${key:-unknown} idle='{"deadline":null}'
    printf '%s\n' "${!output:-$idle}"
done
