# Sourced by the jobs that run tests: runs every step even if an earlier one fails, and reports all failures at the end.
# shellcheck shell=bash

failed=()

# Outside tests/lan, a test that is ignored for any reason but being slow is in a module with one of these names.
# shellcheck disable=SC2034 # used by the scripts that source this one
skip_other_jobs=(--skip figures:: --skip soak:: --skip on_request::)

step() { # step COMMAND...
    local began=$SECONDS
    echo "== $*" >&2
    "$@" </dev/null || failed+=("$*")
    echo "   $((SECONDS - began)) s" >&2
}

lan_tests() { # lan_tests PROFILE [ARGUMENT...]: the tests that this profile of .config/nextest.toml selects
    cargo nextest run --workspace --locked --cargo-profile optimised --test lan --run-ignored all --profile "$@"
}

finish() {
    [ ${#failed[@]} = 0 ] || { printf 'failed: %s\n' "${failed[@]}" >&2; exit 1; }
    echo "passed in $((SECONDS / 60)) min $((SECONDS % 60)) s" >&2
}
