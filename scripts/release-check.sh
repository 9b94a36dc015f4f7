#!/usr/bin/env bash
# Checks what a release promises: the API matches its description, Home Assistant controls
# a site, the manual builds, and every package installs and plays. A second run on the same commit skips the steps that have passed.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh
# shellcheck source=scripts/checklist.sh
. scripts/checklist.sh

work=$(realpath -m "${CARGO_TARGET_DIR:-target}")/release-check

with_passphrase() {
    LANRADIO_LOCKED=1 lan_tests locked
}

sample_files() {
    { [ -n "${LANRADIO_SAMPLES:-}" ] || scripts/samples.sh "$work/samples"; } &&
        LANRADIO_SAMPLES=${LANRADIO_SAMPLES:-$work/samples} cargo test --workspace --locked --profile optimised --test files samples -- --ignored
}

build_packages() {
    scripts/packages.sh && cp dist/SHA256SUMS "$record/"
}

has_packages() { # true if dist/ holds what build_packages made from this commit; `make test-box`, for one, replaces it
    (cd dist && sha256sum --check --status "$record/SHA256SUMS") 2>/dev/null
}

with_packages() { # with_packages COMMAND...: a pass with another commit's packages must not be remembered
    has_packages || { echo "dist/ lacks this commit's packages: the step 'packages' has to pass first" >&2; return 1; }
    "$@"
}

open_checklist "$work/passed/${PACKAGE_PROFILE:-dist}"
has_packages || rm -f "$record/packages"

add_step dependencies make --no-print-directory check-dependencies
add_step workflows make --no-print-directory check-workflows
# CI runs the quick tests only in the optimised build.
add_step quick-tests make --no-print-directory test TEST_PROFILE=dev
add_step macos make --no-print-directory check-macos
add_step fuzz-build scripts/fuzz.sh 0
add_step passphrase with_passphrase
add_step pipewire scripts/with-pipewire.sh bash -c '. scripts/steps.sh; lan_tests pipewire'
add_step manual make --no-print-directory manual
add_step sample-files sample_files
add_step http-api scripts/check-api.sh
add_step home-assistant scripts/check-home-assistant.sh
add_step packages build_packages
add_step boxes with_packages scripts/test-box.sh
add_step wine scripts/test-portable.sh wine
add_step systems with_packages lan_tests systems
add_step install-cargo tests/installed/cargo.sh
add_step install-debian with_packages tests/installed/deb.sh debian
add_step install-ubuntu with_packages tests/installed/deb.sh ubuntu
add_step airplay with_packages tests/installed/airplay.sh
add_step container with_packages tests/installed/image.sh
run_checklist
