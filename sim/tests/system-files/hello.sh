#!/bin/bash
# Prints the `hello` of a system file, with null for what no key declares. It fails unless the simulator accepts that.
set -euo pipefail
# The simulator starts its host through `sh`, so a stand-in can ask the host first. A host kills its process group when its input ends.
mkdir -p stand-in
cat >stand-in/sh <<'SH'
#!/bin/sh
echo '{"type":"hello","protocol":1}' | setsid --wait /bin/sh "$@" >hello.json
exec /bin/sh "$@"
SH
chmod +x stand-in/sh
PATH=$PWD/stand-in:$PATH seaworthy --system "$1" list properties >&2
sed -E 's/"command":"([^"\\]|\\.)*"/"command":null/g; s/"(revision|has_leads|copies|costly_operations)":[0-9a-z]*/"\1":null/g' hello.json
