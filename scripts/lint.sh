#!/usr/bin/env bash
# Runs the lints that compile nothing: formatting, and the linters for scripts, C, the web page and Python. The cheapest come first.
set -euo pipefail
cd "$(dirname "$0")/.."

# These scripts predate the check. Every other script is checked.
unchecked='^(scripts/(cross|demo|emulate|fuzz|music|no-cc|packages|samples|setup|systems)|tests/installed/(cargo|deb|support))\.sh$'
mapfile -t scripts < <(find .ci/run packaging scripts tests fuzz/*.sh -name '*.sh' -o -name run | grep -Ev "$unchecked")

# Prints each package of a build with its features.
features() { cargo tree --locked --prefix none --no-dedupe --format '{p} {f}' "$@" | sort -u; }

# Cargo compiles a package again, and everything above it, if a dev-dependency turns on one more of its features.
check_shared_build() {
    local differing
    differing=$(comm -23 <(features --edges no-dev) <(features --workspace))
    [ -n "$differing" ] || return 0
    printf '%s\n' "make test cannot reuse the build of make demo. Give these packages the features that they have in the tests:" "$differing" >&2
    return 1
}

check_shared_build
set -x
cargo fmt --all --check
cargo fmt --check --manifest-path fuzz/Cargo.toml
shellcheck --external-sources "${scripts[@]}"
cppcheck --quiet --error-exitcode=1 --enable=warning,portability benches/figures/slow_share.c tests/lan/boxes/cards.c tests/lan/pipewire/speaker.c
scripts/lint-page.sh
scripts/lint-python.sh
