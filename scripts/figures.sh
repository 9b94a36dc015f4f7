#!/usr/bin/env bash
# Measures every figure with the program as it is packaged, and rewrites docs/design/measurements.md from this one run.
# A missed bound fails the job. Nothing else should run on the machine meanwhile.
#
#   [LANRADIO_BINARY=PROGRAM] [TEST_PROFILE=PROFILE] scripts/figures.sh PART...
#
# measures and rewrites only some figures. A part is a scene of benches/figures, such as `waits`, or a folder of tests/lan, such as
# `wifi`. PROGRAM is a lanradio that is already built, and PROFILE the profile of the tests and scenes.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export FIGURES_OUT=$target/figures.jsonl
commit=$(git describe --always --dirty --exclude '*')
cpu=$(sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo)
machine="$(nproc) cores (${cpu:-unknown}), Linux $(uname -r | cut -d- -f1), $(rustc --version | cut -d' ' -f1-2)"
run="$(date -u +%F), at commit $commit, on $machine"

# A program that has just been linked lies in the page cache in large blocks, which count as resident as a whole. Read it as after a boot.
evict_program() {
    sync "$LANRADIO_BINARY"
    dd if="$LANRADIO_BINARY" iflag=nocache count=0 status=none
}

measure_parts() {
    local profile=${TEST_PROFILE:-optimised} known part scenes=() suites=()
    local build=(--workspace --locked --profile "$profile")
    known=$(cargo test --quiet "${build[@]}" --bench figures -- scenes)
    for part; do
        local count=$((${#scenes[@]} + ${#suites[@]}))
        if grep -qFx -- "$part" <<<"$known"; then scenes+=("$part"); fi
        if [ -f "tests/lan/$part/figures.rs" ]; then suites+=("$part"); fi
        [ $((${#scenes[@]} + ${#suites[@]})) -gt "$count" ] && continue
        echo "$0: no part is named '$part'. Name a folder of tests/lan that has figures, or a scene: ${known//$'\n'/ }" >&2
        exit 2
    done
    [ -n "${LANRADIO_BINARY:-}" ] || cargo build --locked --profile dist
    LANRADIO_BINARY=$(realpath -e "${LANRADIO_BINARY:-$target/dist/lanradio}")
    export LANRADIO_BINARY
    [ "$LANRADIO_BINARY" = "$target/dist/lanradio" ] || run+=", with another build than that of the packages"
    [ ${#suites[@]} = 0 ] || cargo test "${build[@]}" --test lan --no-run
    : >"$FIGURES_OUT"
    evict_program
    for part in "${suites[@]}"; do
        step cargo nextest run --workspace --locked --cargo-profile "$profile" --test lan --run-ignored all --profile figures -E "test(/^$part::/)"
    done
    for part in "${scenes[@]}"; do
        step cargo test --quiet "${build[@]}" --bench figures -- "$part"
    done
    cargo test --quiet "${build[@]}" --bench figures -- update "$run"
    finish
}

if [ $# -gt 0 ]; then
    measure_parts "$@"
    exit
fi
export LANRADIO_BINARY=$target/dist/lanradio

# Compile first, so that no compiler runs beside a measurement.
cargo build --locked --profile dist
cargo bench --locked --bench figures --no-run
cargo test --workspace --locked --profile optimised --lib --test lan --test files --no-run
: >"$FIGURES_OUT"
evict_program

step lan_tests figures
step cargo test --workspace --locked --profile optimised --lib --test files figures:: -- --ignored --test-threads=1
step cargo bench --locked --bench figures -- snapcast resident idle unicast hour memory sync controls waits microphone device edits library timetable

cargo bench --quiet --locked --bench figures -- page "$run" >"$target/measurements.md"
cp "$target/measurements.md" docs/design/measurements.md
finish
