# Sourced by the scripts that run inside a test's virtual machine.
# shellcheck shell=bash
set -euo pipefail

PAGE=http://10.77.0.1:7777

fail() { echo "FAILED: $*" >&2; exit 1; }

says() { # says TEXT COMMAND...: whether its output contains TEXT, whatever its exit code
    [[ $("${@:2}" 2>&1 || true) == *"$1"* ]]
}

expect() { # expect TEXT COMMAND...
    local output
    output=$("${@:2}" 2>&1 || true)
    [[ $output == *"$1"* ]] || fail "'${*:2}' does not say '$1', but: $output"
}

await() { # await SECONDS COMMAND...: until it succeeds
    local end=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        ((SECONDS < end)) || fail "waited $1 s in vain for: ${*:2}"
        sleep 1
    done
}

start_listener() { # as the manual says
    systemctl enable --quiet --now lanradio-listen
    await 30 curl -fs "$PAGE/api/v1/schedule"
}

log() { journalctl --no-pager --output cat --unit 'lanradio*'; }

doctor() { lanradio doctor --duration 2s "$@"; }
