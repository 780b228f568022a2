#!/bin/bash
# Runs the command $1 as a program that tests itself, with the further keys $2. Prints what it has stated or violated.
printf "name = 'test'\nstart = '''\n%s\n'''\n%s\n" "$1" "${2-}" >seaworthy.toml
seaworthy run ../in/short.json --format json >result
status=$?
grep -oE '"property":(\{[^}]*\}|"[a-z_]*")|the text: [a-z ]*|"seen[a-z ]*":[0-9]+' result
grep -o '"never_judged":[^]]*' result | grep -o '"assertion [a-z]*"' | xargs echo never judged:
rm -rf result seaworthy.out
exit $status
