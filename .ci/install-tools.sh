# shellcheck shell=bash
# shellcheck disable=SC2154
# Installs the tools that the steps in `named` need. .ci/run sources this file, which may change PATH. Scripts that need a tool
# of their own, such as the adapters' scripts, install it themselves.

# Debian 12 has only older versions of these, so they must be there already. The scripts that use Go or Java check those.
require() {
    [[ $("${@:3}" 2>&1) =~ $2 ]] || { echo "install $1: \`${*:3}\` does not print that version" >&2; exit 1; }
}
require 'Python 3.15 with pip' '\(python 3\.(1[5-9]|[2-9][0-9])\)' python3 -m pip --version
require 'Node.js 26' '^v(2[6-9]|[3-9][0-9])\.' node --version

# The Debian package of each program.
declare -A package_of=(
    [git]=git [jq]=jq [c++]=g++ [make]=make [strings]=binutils
    # For the tests of the command line.
    [redis-server]=redis-server [script]=bsdutils [kill]=procps [gdb]=gdb [qemu-x86_64]=qemu-user
    # For images, and programs with musl.
    [buildah]=buildah [busybox]=busybox-static [patch]=patch [musl-gcc]=musl-tools
    # For the disks and networks of real servers.
    [mkfs.ext4]=e2fsprogs [xfs_io]=xfsprogs [mount]=mount [unshare]=util-linux [ip]=iproute2
)
# Only nightly steps use these, and some of them are large.
for step in "${named[@]}"; do
    case $step in
    inspection) package_of+=([tshark]=tshark) ;;
    images) package_of+=([umoci]=umoci [skopeo]=skopeo [zstd]=zstd) ;;
    engine | in_container) package_of+=([podman]=podman [runc]=runc) ;;
    renamed_applications) package_of+=([curl]=curl [sqlite3]=sqlite3 [/usr/lib/postgresql/15/bin/postgres]=postgresql-15) ;;
    injected_bugs) package_of+=([valgrind]=valgrind) ;;
    browser | crash_test) command -v google-chrome >/dev/null || package_of+=([chromium]=chromium) ;;
    esac
done
missing=()
for program in "${!package_of[@]}"; do
    type -P "$program" >/dev/null || missing+=("${package_of[$program]}")
done
/usr/bin/python3 -c 'import redis' 2>/dev/null || missing+=(python3-redis)
if is_in renamed_applications "${named[@]}"; then
    /usr/bin/python3 -c 'import psycopg2' 2>/dev/null || missing+=(python3-psycopg2)
fi
# A host of Linux programs has only the folders of the system on its path.
[[ -x /usr/bin/python3 ]] || missing+=(python3)
if ((${#missing[@]} > 0)); then
    apt-get update -q
    DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=600 install -qy --no-install-recommends "${missing[@]}"
fi

# The SDK tests start Python hundreds of times, and the shim of a version manager can take longer than Python itself.
python=$(python3 -c 'import sys; print(sys.executable)')
[[ $python -ef $(type -P python3) ]] || PATH=${python%/*}:$PATH

cargo fetch --locked
rustc --version
