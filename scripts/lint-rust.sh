#!/usr/bin/env bash
# Runs clippy and rustdoc for this platform.
set -euo pipefail
cd "$(dirname "$0")/.."

# Nothing is linked, so libopus and libFuzzer are not compiled. The tests need them, so the checks have a folder of their own.
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-target}/cross/checked CMAKE=true CUSTOM_LIBFUZZER_PATH=unused/libfuzzer.a
workspace=(--workspace --locked --all-features)

set -x
cargo clippy "${workspace[@]}" --all-targets -- -D warnings
# --all-targets and --tests leave out a test program with `test = false`, and Cargo ignores --test beside either.
cargo clippy "${workspace[@]}" --test lan -- -D warnings
RUSTDOCFLAGS="-D warnings" cargo doc "${workspace[@]}" --no-deps
cargo clippy --locked --manifest-path fuzz/Cargo.toml --all-targets -- -D warnings
