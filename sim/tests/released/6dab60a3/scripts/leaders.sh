#!/bin/sh
# A system whose nodes all lead in term 1. The variable HELLO has more fields for `hello`.
while read -r line; do
    case $line in
    *'"hello"'*) echo "{\"protocol\":1,\"name\":\"leaders\",\"clients\":false${HELLO:+,$HELLO}}" ;;
    *'"reset"'*) echo '{}' ;;
    *) echo '{"deadline":null,"leads":true,"shown_term":1}' ;;
    esac
done
