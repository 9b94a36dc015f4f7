#!/usr/bin/env bash
# Runs the tests that need no Linux: the unit tests and the simulator's, slow ones included.
#
#   scripts/test-portable.sh [wine]     on this system, or as Windows programs under Wine, which needs root
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh

test=(test --profile optimised --workspace --exclude lanradio-testkit --lib --test sim --no-fail-fast)
filter=(-- --include-ignored "${skip_other_jobs[@]}")

case $* in
'')
    cargo "${test[@]}" --locked "${filter[@]}"
    ;;
wine)
    scripts/cross.sh windows "${test[@]}" --no-run
    scripts/own-network.sh scripts/cross.sh windows "${test[@]}" "${filter[@]}"
    ;;
*)
    echo "usage: $0 [wine]" >&2
    exit 2
    ;;
esac
