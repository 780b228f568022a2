#!/bin/bash
# Prints the `hello` of a system file, with null for what no key declares. It fails unless the simulator accepts that.
set -euo pipefail
seaworthy --system "$1" list properties >&2
echo '{"type":"hello","protocol":1}' | seaworthy linux-host "$1" |
    sed -E 's/"(command|text)":"([^"\\]|\\.)*"/"\1":null/g; s/"(revision|has_leads|copies|costly_operations)":[0-9a-z]*/"\1":null/g'
