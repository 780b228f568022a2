# shellcheck shell=bash
# Enters an empty folder, and puts the program that the script's argument names on the PATH, as `seaworthy`.
program=$(realpath -e "${1:?usage: $0 PATH_OF_SEAWORTHY}")
root=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
# shellcheck source=.ci/expect.sh
source "$root/.ci/expect.sh"
# shellcheck source=docs/blocks.sh
source "$root/docs/blocks.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/empty"
ln -s "$program" "$work/bin/seaworthy"
cd "$work/empty" || exit
export PATH=$work/bin:$PATH SEAWORTHY_SYSTEM_TIMEOUT=120s SEAWORTHY_JOBS=1
