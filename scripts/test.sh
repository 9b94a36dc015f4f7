#!/usr/bin/env bash
# Runs one tier of the tests that need no root. A slow test is marked with #[ignore = "slow"].
#
#   [TEST_PROFILE=dev|optimised] scripts/test.sh quick|slow
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh

case ${1:-} in
quick)
    profile=${TEST_PROFILE:-dev}
    tier=(--)
    ;;
slow)
    profile=${TEST_PROFILE:-optimised}
    tier=(-- --ignored "${skip_other_jobs[@]}")
    ;;
*)
    echo "usage: $0 quick|slow" >&2
    exit 2
    ;;
esac
test=(cargo test --workspace --locked --profile "$profile" --no-fail-fast)

cpu_bound=(--lib)
for path in {.,crates/*}/tests/{*.rs,*/main.rs}; do
    [ -e "$path" ] || continue
    name=${path%/main.rs}
    name=$(basename "$name" .rs)
    case $name in cli | lan) ;; *) cpu_bound+=(--test "$name") ;; esac
done

# Stable Rust prints a test's time only to a program that has RUSTC_BOOTSTRAP. Cargo would rebuild if it had that variable itself.
if [ -n "${TEST_TIMES:-}" ]; then
    test+=(--config 'target."cfg(all())".runner="env RUSTC_BOOTSTRAP=1"')
    tier+=(-Zunstable-options --report-time)
fi

"${test[@]}" --tests --no-run </dev/null
# The command-line tests mostly wait for music to play, so six run at once. They need the CPU on time, so nothing runs beside them.
RUST_TEST_THREADS=${RUST_TEST_THREADS:-6} step "${test[@]}" --test cli "${tier[@]}"
step "${test[@]}" "${cpu_bound[@]}" "${tier[@]}"
[ "$1" = slow ] || step "${test[@]}" --doc
finish
