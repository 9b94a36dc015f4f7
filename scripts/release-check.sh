#!/usr/bin/env bash
# Checks what a release promises: nodes of earlier releases play along, the API matches its description, Home Assistant controls
# a site, the manual builds, and every package installs and plays.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh

work=$(realpath -m "${CARGO_TARGET_DIR:-target}")/release-check

make_workspace() { # make_workspace MANIFEST: or cargo would take an early release for a stray member of our workspace
    grep -qx '\[workspace\]' "$1" || printf '\n[workspace]\n' >>"$1"
}

build_release() { # build_release COMMIT: a release never changes, so its program is kept for the next run
    [ ! -x "$work/lanradio-$1" ] || return 0
    rm -rf "$work/source" && mkdir -p "$work/source" &&
        git archive "$1" | tar -xm -C "$work/source" &&
        make_workspace "$work/source/Cargo.toml" &&
        cargo build --locked --manifest-path "$work/source/Cargo.toml" --target-dir "$work/target" &&
        cp "$work/target/debug/lanradio" "$work/lanradio-$1"
}

with_release() { # with_release COMMIT FILTER: mixed stations of that build and this one
    build_release "$1" && LANRADIO_RELEASED=$work/lanradio-$1 lan_tests released -E "$2"
}

with_passphrase() {
    LANRADIO_LOCKED=1 lan_tests locked
}

sample_files() {
    { [ -n "${LANRADIO_SAMPLES:-}" ] || scripts/samples.sh "$work/samples"; } &&
        LANRADIO_SAMPLES=${LANRADIO_SAMPLES:-$work/samples} cargo test --workspace --locked --profile optimised --test files samples -- --ignored
}

under_wine() {
    local test=(scripts/cross.sh windows test --profile optimised --workspace --exclude lanradio-testkit --lib --test sim)
    "${test[@]}" --no-run && scripts/own-network.sh "${test[@]}" -- --include-ignored "${skip_other_jobs[@]}"
}

# CI runs the quick tests only in the optimised build.
step make --no-print-directory test TEST_PROFILE=dev
step make --no-print-directory check-macos
step scripts/fuzz.sh 0
# Each release has tests of its own: 6c19b42 has no passphrases, and the site came with 16134ff4.
step with_release 6c19b42 'not test(/mixed_site/)'
step with_release b316df9 'test(/released::/) - test(/mixed_site/)'
step with_release 16134ff4 'test(/network::released::|mixed_site/)'
step with_release 7690fc6e 'test(/network::released::|mixed_site/)'
step with_passphrase
step scripts/with-pipewire.sh bash -c '. scripts/steps.sh; lan_tests pipewire'
step make --no-print-directory manual
step sample_files
step scripts/check-api.sh
step scripts/check-home-assistant.sh
step scripts/packages.sh
step scripts/test-box.sh
step under_wine
step lan_tests systems
step tests/installed/cargo.sh
step tests/installed/deb.sh debian
step tests/installed/deb.sh ubuntu
step tests/installed/airplay.sh
finish
