#!/usr/bin/env bash
# Tests the integration with the real Home Assistant and three nodes, with and without a passphrase. Needs root and ffmpeg.
#
#   [LANRADIO_BINARY=PROGRAM] scripts/check-home-assistant.sh [PYTEST_ARGUMENT...]
#
# The tests have a network namespace with no way out, and a process namespace, so that nothing they start outlives them.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PATH:/usr/sbin:/sbin

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
scripts/python-env.sh home-assistant
[ -n "${LANRADIO_BINARY:-}" ] || cargo build --profile optimised --locked --bin lanradio
LANRADIO_BINARY=$(realpath "${LANRADIO_BINARY:-$target/optimised/lanradio}")
export LANRADIO_BINARY

# The logs and recordings of the last run stay in the base folder.
PYTHONPYCACHEPREFIX=$target/python/bytecode exec unshare --net --pid --fork --kill-child --mount-proc \
    "$target/python/home-assistant/bin/pytest" tests/home-assistant --basetemp "$target/check-home-assistant" \
    -p no:cacheprovider --verbose -raP "$@"
