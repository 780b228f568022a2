#!/bin/sh
# A server whose hosts do nothing. The variable OUTPUT has more fields for each output.
while read -r line; do
    case $line in
    *'"hello"'*) echo "{\"protocol\":1,\"name\":\"idle\",\"guarantee\":\"linearizability\",\"server\":{}}" ;;
    *'"reset"'*) echo '{}' ;;
    *) echo "{\"deadline\":null${OUTPUT:+,$OUTPUT}}" ;;
    esac
done
