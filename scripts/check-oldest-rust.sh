#!/usr/bin/env bash
# Type-checks the workspace with the rust-version of Cargo.toml. The user's default toolchain stays as it is.
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
work=$(realpath -m "${CARGO_TARGET_DIR:-target}")/rust-$version

if command -v micromamba >/dev/null; then
    if [ ! -e "$work/installed" ]; then
        rm -rf "$work/toolchain"
        micromamba create --quiet --yes --prefix "$work/toolchain" --override-channels --channel conda-forge "rust=$version"
        touch "$work/installed"
    fi
    toolchain=(env "PATH=$work/toolchain/bin:$PATH")
elif command -v rustup >/dev/null; then
    toolchain=(rustup run --install "$version")
else
    echo "$0: cannot fetch Rust $version: install rustup or micromamba" >&2
    exit 1
fi

"${toolchain[@]}" rustc --version
# Nothing is linked, so libopus is not compiled.
CMAKE=true "${toolchain[@]}" cargo check --workspace --all-targets --locked --target-dir "$work/target"
