#!/bin/bash
# Runs the command $1 beside the programs and files of the stored archive, and leaves no files.
tar --no-same-owner -xzf ../in/../sdk-settings-and-suites.tar.gz && ./build || exit
bash -o pipefail -c "$1"
status=$?
rm -r ./*
exit $status
