#!/bin/sh
# Runs at every start. The bug: a migration and its version number are not one transaction.
set -e
version=$(sqlite3 /data/app.db 'pragma user_version')
for n in 1 2; do
    [ "$n" -gt "$version" ] || continue
    echo "applying migration $n"
    echo "${FIXED:+begin;} $(cat "migrations/$n.sql") pragma user_version = $n; ${FIXED:+commit;}" | sqlite3 -bail /data/app.db
done
