#!/bin/sh
# A system whose nodes fail as soon as they start. The variable HELLO has more fields for `hello`.
while read -r line; do
    case $line in
    *'"hello"'*) echo "{\"protocol\":1,\"name\":\"failing\"${HELLO:+,$HELLO}}" ;;
    *'"reset"'*) echo '{}' ;;
    *) echo '{"error":"it fails"}' ;;
    esac
done
