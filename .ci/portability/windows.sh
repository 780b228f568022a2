# shellcheck shell=bash
# Builds for Windows and runs the result under wine. The scripts that source this file share one clone and one build.

# shellcheck source=.ci/portability/tools.sh
source .ci/portability/tools.sh

repository=$PWD
clone=$work/clone
# shellcheck disable=SC2034 # The scripts use it.
programs=$work/target/x86_64-pc-windows-msvc/debug

# Clones the last commit with the defaults of Git for Windows: no symbolic links, and conversion of line endings.
clone_like_windows() {
    [[ -d $clone ]] || git clone --quiet --no-checkout --config core.symlinks=false --config core.autocrlf=true . "$clone"
    git -C "$clone" fetch --quiet "$PWD" HEAD
    git -C "$clone" checkout --quiet --force --detach FETCH_HEAD
    [[ -f $clone/sim/LICENSE && ! -L $clone/sim/LICENSE ]] || fail "the clone has symbolic links"
}

# conda-forge has the standard library only for the MSVC target, which is also what most users have. MinGW compiles the C code.
use_mingw() {
    export WINDOWS_LIBRARIES=$work/libraries RUST_LLD
    RUST_LLD=$(rustc --print sysroot)/lib/rustlib/x86_64-unknown-linux-gnu/bin/rust-lld
    export CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_LINKER=$PWD/.ci/portability/lld-link
    export CC_x86_64_pc_windows_msvc=x86_64-w64-mingw32-gcc AR_x86_64_pc_windows_msvc="$RUST_LLD -flavor link /lib"
    # For this target, mimalloc asks for a C++ compiler, although its source is C.
    export CXX_x86_64_pc_windows_msvc='x86_64-w64-mingw32-gcc -x c'
    # A panic unwinds through these two functions, which MinGW's import libraries lack.
    [[ ! -e $WINDOWS_LIBRARIES/unwinding.a ]] || return 0
    mkdir -p "$WINDOWS_LIBRARIES"
    printf '%s\n' 'LIBRARY vcruntime140.dll' EXPORTS __CxxFrameHandler3 _CxxThrowException >"$WINDOWS_LIBRARIES/unwinding.def"
    (cd "$WINDOWS_LIBRARIES" && x86_64-w64-mingw32-dlltool --input-def unwinding.def --output-lib unwinding.a)
}

# Usage: cargo_for_windows COMMAND [ARGUMENT]...
cargo_for_windows() {
    (cd "$clone" && cargo "$1" --locked --ignore-rust-version --target x86_64-pc-windows-msvc --config "$repository/.ci/portability/windows.toml" "${@:2}")
}

build_for_windows() {
    clone_like_windows
    cargo_for_windows build --bins
}

# The folder is outside the repository, where a new crate would not be on its own. It is removed when the script ends.
enter_empty_folder() {
    mkdir "$temporary/empty"
    cd "$temporary/empty" || exit
}

start_wine() {
    export WINEPREFIX=$work/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree=;mshtml=;winemenubuilder.exe=' LANG=C.UTF-8
    temporary=$(mktemp -d)
    mkdir -p "$WINEPREFIX"
    # Wine's services inherit the streams of the first program, and would keep a pipe open. So they are started here.
    wineserver --persistent </dev/null &>/dev/null || true
    trap 'wineserver --kill || true; rm -rf "$temporary"' EXIT
    wine wineboot --init </dev/null &>"$work/wineboot.log"
    # The paths that cargo compiles into tests have no drive, so temporary folders must be on the same drive as the clone.
    local name
    for name in TEMP TMP; do
        wine reg add 'HKCU\Environment' /f /v $name /d "$(winepath --windows "$temporary")" </dev/null &>/dev/null
    done
    # Rust's standard library imports this library, which wine 8 lacks.
    local library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
    [[ -e $library ]] || x86_64-w64-mingw32-gcc -shared -o "$library" .ci/portability/bcryptprimitives.c -ladvapi32
}

install_packages jq=jq wine=wine wineserver=wine64 x86_64-w64-mingw32-gcc=gcc-mingw-w64-x86-64-win32
use_cross_compiler
use_mingw
