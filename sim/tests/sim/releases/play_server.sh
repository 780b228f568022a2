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
        if [[ $1 =~ $pattern ]]; then key+=${BASH_REMATCH[1]},; fi
    done
}

declare -A outputs=([reset,]='{}')
while read -r mark line; do
    case $mark in
    '>') set_key "$line" ;;
    '<') outputs[$key]=$line ;;
    esac
done <transcript.txt

is_new=true
while read -r line; do
    set_key "$line"
    if [[ $key == start,* ]]; then
        # Any version may draw other random numbers.
        line=${line/\"seed\":${SEAWORTHY_START_SEED-},/\"seed\":\"SEAWORTHY_START_SEED\",}
        line="${line%\}},\"process\":{\"is_new\":$is_new,\"arguments\":\"$*\"}}"
    fi
    is_new=false
    printf '%s\n' "$line" >>heard.jsonl
    printf '%s\n' "${outputs[${key:-unknown}]:-"{\"deadline\":null}"}"
done
