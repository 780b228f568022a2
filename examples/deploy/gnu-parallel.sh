#!/bin/sh
# A sweep with GNU parallel, one shard at a time on each machine. Prints the merged result, and writes its page if HTML names a file.
#
#   PARALLEL='--sshlogin one,two,three' SHARDS=16 examples/deploy/gnu-parallel.sh --swarm-seeds 10000
set -eu
: "${SEAWORTHY:=seaworthy}" "${SHARDS:=16}"
seq "$SHARDS" |
    parallel --jobs 1 -N0 --quote "$SEAWORTHY" ${SYSTEM:+--system "$SYSTEM"} sweep "$@" --shard "auto/$SHARDS" --format json |
    "$SEAWORTHY" ${SYSTEM:+--system "$SYSTEM"} merge - ${HTML:+--html "$HTML"}
