#!/bin/sh
# A system without clients, whose nodes do nothing. With the variable FAILS, they end with the stack of an exception.
output='{"deadline":null}'
[ -z "${FAILS-}" ] || output='{"error":"it fails\n  at main.go:17 in main.start"}'
while read -r line; do
    case $line in
    *'"hello"'*) echo '{"protocol":1,"name":"quiet","clients":false,"cluster_sizes":[3]}' ;;
    *'"reset"'*) echo '{}' ;;
    *) printf '%s\n' "$output" ;;
    esac
done
