#!/usr/bin/env bash
# Measures every figure with the program as it is packaged, and rewrites docs/design/measurements.md from this one run.
# A missed bound fails the job. Nothing else should run on the machine meanwhile.
#
# `scripts/figures.sh wifi` measures and rewrites only the section "Bad Wi-Fi". There, LANRADIO_BINARY can name a program that is
# already built, and TEST_PROFILE the profile of the tests.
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

measure_wifi() {
    local profile=${TEST_PROFILE:-optimised}
    [ -n "${LANRADIO_BINARY:-}" ] || cargo build --locked --profile dist
    LANRADIO_BINARY=$(realpath -e "${LANRADIO_BINARY:-$target/dist/lanradio}")
    export LANRADIO_BINARY
    [ "$LANRADIO_BINARY" = "$target/dist/lanradio" ] || run+=", with another build than that of the packages"
    cargo test --workspace --locked --profile "$profile" --test lan --bench figures --no-run
    : >"$FIGURES_OUT"
    step cargo nextest run --workspace --locked --cargo-profile "$profile" --test lan --run-ignored all --profile figures wifi::
    cargo test --quiet --workspace --locked --profile "$profile" --bench figures -- update "$run"
    finish
}

case $* in
"") export LANRADIO_BINARY=$target/dist/lanradio ;;
wifi) measure_wifi; exit ;;
*) echo "usage: $0 [wifi]" >&2; exit 2 ;;
esac

# Compile first, so that no compiler runs beside a measurement.
cargo build --locked --profile dist
cargo bench --locked --bench figures --no-run
cargo test --workspace --locked --profile optimised --test lan --test files --no-run
: >"$FIGURES_OUT"
# A program that has just been linked lies in the page cache in large blocks, which count as resident as a whole. Read it as after a boot.
sync "$LANRADIO_BINARY"
dd if="$LANRADIO_BINARY" iflag=nocache count=0 status=none

step lan_tests figures
step cargo test --workspace --locked --profile optimised --test files figures:: -- --ignored --test-threads=1
step cargo bench --locked --bench figures -- snapcast resident idle unicast hour skip device edits library timetable

cargo bench --quiet --locked --bench figures -- page "$run" >"$target/measurements.md"
cp "$target/measurements.md" docs/design/measurements.md
finish
