#!/usr/bin/env bash
# Rewrites packaging/function-order.txt from the functions that a listener, a resident and a sender run under callgrind.
#
# The three are hosts on a virtual switch. The script has its own network, mount and process namespaces, so nothing outlives it.
set -euo pipefail
[ "${1:-}" = --isolated ] || exec unshare --net --pid --mount-proc --kill-child "$0" --isolated
cd "$(dirname "$0")/.."
program=$(realpath "${CARGO_TARGET_DIR:-target}/release/lanradio")
roles=(listener resident sender)

add_host() { # add_host ROLE ADDRESS
    ip netns add "$1"
    ip link add "$1" up master switch type veth peer name lan0 netns "$1"
    printf '%s\n' "address add $2/24 dev lan0" 'link set lo up' 'link set lan0 up' 'route add 224.0.0.0/4 dev lan0' | ip -netns "$1" -batch -
}

start() { # start ROLE ARGUMENT...
    local home=/run/$traced/$1 tracer=()
    mkdir -p "$home"
    [ "$1" != "$traced" ] ||
        tracer=(valgrind --tool=callgrind --demangle=no --compress-strings=no --log-file=/dev/null "--callgrind-out-file=/run/$1/calls.%p")
    ip netns exec "$1" env -i PATH="$PATH" HOME="$home" ALSA_CONFIG_PATH=/run/asound.conf \
        "${tracer[@]}" "$program" "${@:2}" --quiet --events "$home/events" </dev/null &
    pids+=($!)
}

# Only one node is traced at a time, because callgrind takes most of a core.
trace() { # trace ROLE
    local traced=$1 pids=()
    start listener listen
    start resident listen --resident --output null
    sleep 6
    start sender send assets/demo.ogg
    wait "${pids[-1]}"
    unset 'pids[-1]'
    start sender send assets/demo.ogg --loop
    sleep 15
    grep -q '"state":"opened"' "/run/$1/listener/events" || { echo "$0: the listener did not play; see its messages above" >&2; exit 1; }
    kill "${pids[@]}"
    wait "${pids[@]}"
}

# A role's functions as section patterns. Wildcards replace what differs between builds: the hashes of crates, the numbers of impl
# blocks, and back references. Long names are cut, at the price of matching a few more functions.
patterns() { # patterns ROLE
    sed -n 's/^fn=\([A-Za-z0-9_]*\).*/\1/p' "/run/$1"/calls.* | sort -u | grep -Fxf /run/symbols |
        sed -E '/^_R/ { s/Cs[0-9A-Za-z]{8,11}_/C*_/g; s/([MX])s[0-9A-Za-z]{0,2}_/\1*_/g; s/B[0-9A-Za-z]{0,3}_/B*_/g; }' |
        cut -c 1-200 | sed 's/\**$/*/' | LC_ALL=C sort -u
}

mount -t tmpfs tmpfs /run
ip link add switch up type bridge mcast_snooping 0
echo 'pcm.default { type pulse server "unix:/run/sound" }' >/run/asound.conf
env -i HOME=/run pulseaudio -n --exit-idle-time=-1 --log-level=0 \
    -L 'module-native-protocol-unix socket=/run/sound auth-anonymous=1' -L 'module-null-sink rate=48000' &

for at in "${!roles[@]}"; do add_host "${roles[at]}" "10.77.0.$((at + 1))"; done

nm --defined-only --just-symbols "$program" | cut -d. -f1 >/run/symbols
echo '# Written by make function-order, and read by build.rs. See docs/performance.md.' >/run/order
for role in "${roles[@]}"; do
    trace "$role"
    patterns "$role" | grep -Fxvf /run/order >/run/new
    printf '\n# %s\n' "$role" | cat - /run/new >>/run/order
done
cp /run/order packaging/function-order.txt
