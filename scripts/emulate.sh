#!/usr/bin/env bash
# Runs a program of another system, under wine or qemu-user, as this very process: signals reach it.
#
#   scripts/emulate.sh windows|amd64|arm64|armhf PROGRAM [ARGUMENT...]
#
# All programs of one WINEPREFIX have the network of the first one, in which wine's server runs.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/systems.sh
. scripts/systems.sh
cd "$OLDPWD"
system=$1 gnu=$(gnu_of "$1")
shift

[ "$system" != amd64 ] || exec qemu-x86_64 "$@"
[ "$system" = windows ] || exec "qemu-${gnu%%-*}" -L "/usr/$gnu" -E "LD_LIBRARY_PATH=$cross/alsa-$system/usr/lib/$gnu" "$@"

# Without Mono and Gecko wine downloads nothing.
export WINEPREFIX=${WINEPREFIX:-$cross/wine} WINEDEBUG=${WINEDEBUG:--all} WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' LC_ALL=C.UTF-8
# With the 30 ms of sound that it would give PulseAudio, every short stall is a gap.
export PULSE_LATENCY_MSEC=${PULSE_LATENCY_MSEC:-60}
prng=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
if [ ! -e "$prng" ]; then
    mkdir -p "$WINEPREFIX"
    wineboot --init </dev/null >/dev/null 2>&1
    wineserver --wait
    # Rust's standard library draws random bytes from a library of Windows 10 that wine 8 lacks.
    [ -e "$prng" ] || "$gnu-gcc" -shared -O -x c - -ladvapi32 -o "$prng" <<'END'
__declspec(dllimport) unsigned char SystemFunction036(void *, unsigned long);
__declspec(dllexport) int ProcessPrng(void *to, unsigned long long count) { return SystemFunction036(to, count); }
END
fi
# Every 30 s the server saves the registry, and all its programs stand still meanwhile. FROZEN_PREFIX=1 (as root) keeps it from that.
[ -z "${FROZEN_PREFIX:-}" ] || exec unshare --mount sh -c 'mount -o bind,ro "$WINEPREFIX" "$WINEPREFIX" && exec wine "$@"' sh "$@"
exec wine "$@"
