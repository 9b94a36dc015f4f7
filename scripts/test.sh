#!/usr/bin/env bash
# Runs what `cargo test --workspace` runs, in two lanes.
#
# Cargo runs one test program after the other. The command-line tests mostly wait for music to play, so they run beside
# the others, which keep the processor busy.
set -euo pipefail
cd "$(dirname "$0")/.."
export RUST_TEST_THREADS=${RUST_TEST_THREADS:-6}

run() { cargo test --workspace --locked --no-fail-fast "$@" </dev/null; }

others=(--lib)
for path in {.,crates/*}/tests/{*.rs,*/main.rs}; do
    [ -e "$path" ] || continue
    name=${path%/main.rs}
    name=$(basename "$name" .rs)
    case $name in cli | lan) ;; *) others+=(--test "$name") ;; esac
done

run --no-run
log=$(mktemp)
trap 'rm -f "$log"' EXIT
run --test cli >"$log" 2>&1 &
waiting=$!

status=0
run "${others[@]}" || status=$?
run --doc || status=$?
wait "$waiting" || status=$?
cat "$log"
exit "$status"
