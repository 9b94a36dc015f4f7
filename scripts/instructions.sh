#!/usr/bin/env bash
# Counts the instructions that it takes to encode, decode and resample a frame, built as in the packages.
#
#   scripts/instructions.sh [amd64] [arm64] [armhf]
#
# qemu runs one instruction at a time and logs each with its function, so the count does not depend on the machine or its load.
# The names also show whether libopus uses its SIMD functions.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/systems.sh
. scripts/systems.sh
[ $# -gt 0 ] || set -- amd64 arm64 armhf

build=(build --quiet --profile "$profile" --package lanradio-media --example frame_cost)
for system; do
    if [ "$system" = amd64 ]; then
        cargo "${build[@]}" --locked
        folder=${CARGO_TARGET_DIR:-target}
    else
        scripts/cross.sh "$system" "${build[@]}"
        folder=$cross/$(triple_of "$system")
    fi
    # qemu 8.1 renamed the first variable to the second.
    QEMU_SINGLESTEP=1 QEMU_ONE_INSN_PER_TB=1 QEMU_LOG=exec,nochain QEMU_CPU=max \
        scripts/emulate.sh "$system" "$folder/$profile/examples/frame_cost" 2>&1 |
        awk -v name="$system" -v frames=10 '
            !/^Trace/ {
                if (stage != "") printf "%s %s: %d instructions a frame, %d %% in SIMD functions\n", name, stage, all / frames, 100 * simd / all
                stage = $0; all = simd = 0
                next
            }
            { all++ }
            $NF ~ /_(sse|avx|neon)/ { simd++ }'
done
