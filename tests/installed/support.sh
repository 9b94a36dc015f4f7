# Sourced from the project's root by the checks beside it.
# shellcheck shell=bash

# shellcheck source=scripts/systems.sh
. scripts/systems.sh

fail() { echo "$0: $*" >&2; exit 1; }

await() { # await WHAT COMMAND...: until it succeeds
    local what=$1 end=$((SECONDS + 90))
    shift
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < end)) || fail "waited in vain for $what"
        sleep 0.1
    done
}

has_music() { # has_music WAV: 0.8 s of it, and no silence
    [ "$(tr -d '\0' <"$1" | wc -c)" -gt 150000 ]
}
