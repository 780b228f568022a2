#!/bin/sh
set -e
for i in 1 2; do
    text=$(cat /proc/sys/kernel/random/uuid)
    n=$(curl -fsS -m 10 -X POST "http://api:8000/events/$text")
    [ "$(curl -fsS -m 10 "http://api:8000/events/$n")" = "$text" ]
    echo "ok $i - an event can be read back"
done
echo 1..2
