#!/bin/sh
# Sweeps one seed with the file of known causes $1 and the further arguments. Prints how many runs were known, and how many were new failures.
file=../in/$1
shift
seaworthy sweep "$@" --seeds 1 --known "$file" --format json | grep -oE '"(known|violations)":[0-9]+' | sort -u
rm -rf seaworthy.out
