#!/bin/sh
# The compiler's wrapper in .ci/run. It leaves a crate unoptimised if optimising it takes longer than it saves in one run of the checks.
#
# Cargo has one level for a whole package, but the `lanradio` package has both simulations and tests that only wait.
# Debug assertions and overflow checks stay on.
case " $* " in
*" --test "*) kind=tests ;;
*) kind=code ;;
esac
case $kind:${CARGO_CRATE_NAME:-} in
tests:architecture | tests:cli | tests:fuzz_corpus | tests:lan | tests:manual | tests:files | tests:lanradio_catalog | tests:lanradio_sys | tests:lanradio_timetable | tests:lanradio_wire | code:lanradio)
    set -- "$@" -C opt-level=0 -C codegen-units=16
    ;;
esac
# Huge pages speed up the compiler on large crates.
MALLOC_CONF=thp:always,metadata_thp:always exec "$@"
