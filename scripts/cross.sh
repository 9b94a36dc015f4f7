#!/usr/bin/env bash
# Runs cargo for another system. What it builds is in target/cross/TRIPLE; `scripts/setup.sh packages` installs the tools.
#
#   scripts/cross.sh windows|macos|arm64|armhf COMMAND [ARGUMENT...]
#
# macOS can only be type-checked (check, clippy): linking needs Apple's SDK.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/systems.sh
. scripts/systems.sh
[ $# -ge 2 ] || { echo "usage: $0 windows|macos|arm64|armhf COMMAND [ARGUMENT...]" >&2; exit 2; }
system=$1 command=$2 triple=$(triple_of "$1")
shift 2
export CARGO_TARGET_DIR=$cross
name=${triple//-/_}
of_cargo=CARGO_TARGET_${name^^}

# ALSA for another processor, unpacked beside the build: this machine's own packages stay as they are.
fetch_alsa() {
    local root=$cross/alsa-$system deb
    [ ! -d "$root" ] || return 0
    rm -rf "$root.part" && mkdir -p "$root.part/lists/partial"
    local apt=(apt-get -qq -o "APT::Architecture=$system" -o "APT::Architectures=$system" -o "Dir::State::lists=$root.part/lists"
        -o "Dir::Cache=$root.part" -o Dir::State::status=/dev/null -o "APT::Sandbox::User=$(id -un)")
    (cd "$root.part" && "${apt[@]}" update && "${apt[@]}" download libasound2 libasound2-dev) ||
        { echo "$0: could not fetch libasound2 for $system; packages are built on Debian 12" >&2; exit 1; }
    for deb in "$root.part"/*.deb; do dpkg-deb -x "$deb" "$root.part/root"; done
    mv "$root.part/root" "$root" && rm -rf "$root.part"
}

case $command:$system in
check:* | clippy:*) # Nothing is linked, so no C is compiled.
    export CARGO_TARGET_DIR=$cross/checked CMAKE=true SDKROOT=/ "CC_$name=$PWD/scripts/no-cc.sh" "AR_$name=true"
    ;;
*:windows)
    export "${of_cargo}_LINKER=$(gnu_of windows)-gcc" "${of_cargo}_RUSTFLAGS=-C link-arg=-static" "${of_cargo}_RUNNER=$PWD/scripts/emulate.sh windows"
    ;;
*:arm*)
    fetch_alsa
    export "${of_cargo}_LINKER=$(gnu_of "$system")-gcc" "${of_cargo}_RUNNER=$PWD/scripts/emulate.sh $system"
    export "PKG_CONFIG_SYSROOT_DIR_$name=$cross/alsa-$system" "PKG_CONFIG_LIBDIR_$name=$cross/alsa-$system/usr/lib/$(gnu_of "$system")/pkgconfig"
    # Without fused multiply-add libopus rounds as it does on amd64, so that all rooms decode the same samples.
    export "CFLAGS_$name=-ffp-contract=off"
    [ "$system" != arm64 ] || export "CFLAGS_$name=-ffp-contract=off -I$PWD/scripts -includeno-fma.h"
    ;;
esac

if has_std "$system"; then exec cargo "$command" --locked --target "$triple" "$@"; fi
# Build the standard library from source. Stable Cargo allows that only with RUSTC_BOOTSTRAP. That variable makes it compile the macros
# anew, so in a shared build folder the other systems would be rebuilt each time.
export CARGO_BUILD_BUILD_DIR=$CARGO_TARGET_DIR/from-source
RUSTC_BOOTSTRAP=1 exec cargo "$command" -Z build-std --locked --target "$triple" "$@"
