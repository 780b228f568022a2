#!/bin/sh
# Writes seaworthy.toml: an application with one service that runs the command $1, and has the further keys $2 and so on.
printf "name = 'shop'\n[[roles]]\nname = 'api'\ncount = 1\nstart = '''\n%s\n'''\n" "$1" >seaworthy.toml
shift
printf '%s\n' "$@" >>seaworthy.toml
