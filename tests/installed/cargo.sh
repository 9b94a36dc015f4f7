#!/usr/bin/env bash
# Does `cargo install` give a program that plays, from a git address and from the packaged crate, outside of any checkout?
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/installed/support.sh
. tests/installed/support.sh
project=$PWD work=$(mktemp -d)
trap 'jobs -p | xargs -r kill 2>/dev/null; rm -rf "$work"' EXIT
# Whether all files are there does not depend on the optimiser, which would take most of the time.
export CARGO_TARGET_DIR=$target/installed CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_LTO=off
export LANRADIO_INTERFACE=lo LANRADIO_GROUP=239.255.$((RANDOM % 256)).$((RANDOM % 256)):$((30000 + RANDOM % 50 * 32))

cargo package --workspace --locked --no-verify --allow-dirty --target-dir "$work"
cd "$work"
for crate in package/lanradio-*.crate; do tar -xf "$crate"; done
# The packaged program asks the registry for our other crates. These are the ones that were packaged with it.
patches=()
for part in $(ls "$project/crates" | grep -vx testkit); do patches+=(--config "patch.crates-io.lanradio-$part.path='$(echo "$work"/lanradio-$part-*/)'"); done
ffmpeg -v error -nostdin -i "$project/assets/demo.ogg" -t 4 -ar 48000 song.wav
# Without --locked, as people type it: with the newest dependencies that Cargo.toml allows.
cargo install --root from-git --git "file://$project"
cargo install --root from-crate "${patches[@]}" --path lanradio-[0-9]*/
rm -r lanradio-*/

for root in from-git from-crate; do
    "$root/bin/lanradio" listen --once --timeout 60s --output "$root.wav" &
    "$root/bin/lanradio" send song.wav
    wait $!
    has_music "$root.wav" || fail "nothing was heard $root"
done
