# shellcheck shell=bash
# Installs cargo-fuzz with the command of the README, which does nothing if that version is there.
(
    set -euo pipefail
    cd "$(dirname "${BASH_SOURCE[0]}")/.."
    command=$(sed -n 's/^\$ \(cargo install .*cargo-fuzz.*\)/\1/p' README.md)
    [[ -n $command ]] || { echo "README.md has no command that installs cargo-fuzz" >&2; exit 1; }
    if grep -rn --include='*.md' 'cargo install.*cargo-fuzz' docs | grep -vF "$command"; then
        echo "these lines differ from the README's: $command" >&2
        exit 1
    fi
    # The tool only starts cargo, so it needs no optimization. Steps that need it at the same time wait for each other.
    CARGO_PROFILE_RELEASE_OPT_LEVEL=0 flock "${CARGO_HOME:-$HOME/.cargo}/.cargo-fuzz.lock" sh -c "$command"
)
