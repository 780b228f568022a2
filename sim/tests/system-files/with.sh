#!/bin/sh
# Writes seaworthy.toml: the lines $2 and so on, followed by the system file $1.
file=../in/$1.toml
shift
printf '%s\n' "$@" | cat - "$file" >seaworthy.toml
