#!/bin/sh
# The compiler's wrapper in .ci/run. It gives a crate the level of optimisation at which compiling it and running it once is quickest.
#
# Cargo has one level for a whole package, but a package has both simulations and tests that only wait.
# Debug assertions and overflow checks stay on.
case " $* " in
*" --test "*) kind=tests ;;
*) kind=code ;;
esac
case $kind:${CARGO_CRATE_NAME:-} in
# These mostly wait for other programs, or compute little.
tests:cli | tests:lan | tests:manual | tests:lanradio_catalog | tests:lanradio_sys | tests:lanradio_wire)
    set -- "$@" -C opt-level=0 -C codegen-units=16
    ;;
# The simulations spend most of their time in these.
code:lanradio_core | code:lanradio_wire | tests:sim)
    set -- "$@" -C opt-level=2
    ;;
esac
# Huge pages speed up the compiler on large crates.
MALLOC_CONF=thp:always,metadata_thp:always exec "$@"
