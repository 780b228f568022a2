#!/bin/bash
# Runs `seaworthy`, and prints the texts in double angle brackets of its trace, and how many operations were answered.
set -o pipefail
seaworthy "$@" --trace --format json | grep -oE '<<[^>]*>>|"operations":\{"ok":[0-9]+' | sort -u
