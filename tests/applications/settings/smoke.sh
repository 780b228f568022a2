#!/bin/sh
set -e
flag=http://api:8000/flags/$(cat /proc/sys/kernel/random/uuid)
for value in on off; do
    curl -fsS -m 10 -o /dev/null -X PUT -d "$value" "$flag"
    [ "$(curl -fsS -m 10 "$flag")" = "$value" ]
    echo "ok - a flag can be switched $value"
done
echo 1..2
