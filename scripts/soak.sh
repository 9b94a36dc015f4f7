#!/usr/bin/env bash
# Runs the long versions of the tests: the simulator's full counts, virtual days, long files and an hour of live sound.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh

test=(env PROPTEST_RNG_SEED="$RANDOM" cargo test --workspace --locked --profile optimised)

new_seeds() { # TARGET TEST: simulates until a seed fails or the time is up, starting where no earlier soak has been
    local status=0
    # Running out of time counts as a pass, so that time must not go to the compiler.
    "${test[@]}" "$1" --no-run || return
    LANRADIO_SEED=${LANRADIO_SEED:-$(date +%s)000} timeout "${SOAK_MINUTES:-10}m" \
        "${test[@]}" "$1" -- --ignored --exact "$2" --nocapture || status=$?
    [ "$status" = 124 ]
}

step env LANRADIO_SOAK=1 "${test[@]}" --no-fail-fast --tests -- --include-ignored "${skip_other_jobs[@]}"
step "${test[@]}" --no-fail-fast --test files --test live soak:: -- --ignored
step new_seeds --test=sim seeds::soak::until_stopped
LANRADIO_SOAK=1 step new_seeds --lib runtime::tests::simulation::soak::until_stopped
step lan_tests soak
step cargo bench --locked --bench figures -- queue
finish
