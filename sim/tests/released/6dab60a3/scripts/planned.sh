#!/bin/sh
# Prints the number of runs that the sweep in the arguments plans. It leaves no files.
"$@" --max-failures 1 --jobs 1 --format json | grep -o '"planned":[0-9]*' | cut -d: -f2
rm -rf seaworthy.out
