#!/usr/bin/env bash
# Sends generated requests to a node that is playing, and compares the responses with its OpenAPI description. Needs root.
#
#   scripts/check-api.sh [PROGRAM]
#
# The requests name random internet addresses, so everything runs in a network namespace that has only a loopback interface.
set -euo pipefail
cd "$(dirname "$0")/.."

project=$PWD
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
url=http://127.0.0.1:7777

if [ "${1:-}" != --in-namespace ]; then
    [ $# -gt 0 ] || cargo build --profile optimised --locked --bin lanradio
    exec unshare --net scripts/check-api.sh --in-namespace "$(realpath "${1:-$target/optimised/lanradio}")"
fi
lanradio=$2
work=$(mktemp -d)

stop() {
    jobs -p | xargs -r kill 2>/dev/null || true
    wait
    rm -rf "$work"
}

isolated() { # isolated COMMAND...: replaces this shell, without the user's settings, keys and proxies
    exec env -i PATH="$PATH" LANG=C.UTF-8 HOME="$work" TMPDIR="$work" LANRADIO_INTERFACE=lo "$@"
}

request() { # request PATH [CURL_ARGUMENT...]: repeats it until it succeeds, because the node may still be starting
    curl --disable --noproxy '*' --silent --fail --retry 30 --retry-delay 1 --retry-all-errors --output /dev/null "$url$1" "${@:2}" ||
        { echo "$1 failed" >&2; cat node.log >&2; exit 1; }
}

generate() { # generate SCHEMATHESIS_ARGUMENT...
    (isolated "$target/schemathesis/bin/schemathesis" --config-file "$project/scripts/api/schemathesis.toml" \
        run "$url/api/v1/openapi.json" --seed "${LANRADIO_SEED:-1}" "$@")
}

trap stop EXIT
ip link set lo up
cd "$work"
mkdir music
cp "$project/assets/demo.ogg" music
isolated "$lanradio" listen --name kitchen --output null --resident --clock trusted --library music --page "${url#http://}" 2>node.log &

# An empty list would match any schema.
request /api/v1/enqueue --json '{"folder": "", "repeat": true}'
request /api/v1/playlists/save --json '{"name": "all", "folder": ""}'
request /api/v1/radios/save --json '{"name": "news", "address": "http://radio.invalid/"}'
request /api/v1/schedule/add --json '{"when": "daily 08:00", "announce": "chime"}'
request /api/v1/schedule/day --json '{"days": "2030-01-01", "type": "holiday"}'
request /status

# Reading comes first, because the commands may clear the queue or turn the room off.
status=0
generate --include-method GET || status=1
generate --exclude-method GET || status=1
request /api/v1/site
if grep -A 3 panicked node.log >&2; then status=1; fi
[ $status = 0 ]
