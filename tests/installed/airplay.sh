#!/usr/bin/env bash
# Checks lanradio-airplay.service on a fresh Debian, with Debian's shairport-sync. Needs root.
#
# The phone is airplay_phone.py. The phone and the music each play one tone, and the room's recording shows which of them is heard.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/installed/support.sh
. tests/installed/support.sh
# shellcheck source=tests/installed/container.sh
. tests/installed/container.sh debian

music_hz=400 phone_hz=1500
speaker='Whole house'

hears() { # hears HZ: the last half second of the recording is this tone, judged by its cycles
    tail --bytes 96000 "$heard" | od -An -v -td2 -w4 | awk -v hz="$1" '
        $1 < -300 { is_low = 1 }
        $1 > 300 && is_low { is_low = 0; cycles++ }
        END { exit (2 * cycles < 0.98 * hz || 2 * cycles > 1.02 * hz) }'
}

is_advertised() { # asks the box's mDNS responder for the PTR records of _raop._tcp.local
    on "$laptop" bash -c 'exec 3<>/dev/udp/10.77.0.1/5353
        printf "\0\1\0\0\0\1\0\0\0\0\0\0\5_raop\4_tcp\5local\0\0\14\0\1" | dd status=none iflag=fullblock bs=34 >&3
        timeout 1 dd status=none bs=4k count=1 <&3' | grep -aF "@$speaker" >/dev/null
}

phone=(nsenter "--net=/run/netns/$laptop" python3 tests/installed/airplay_phone.py 10.77.0.1 "$phone_hz")

start_phone() { # start_phone [PASSWORD]: returns once the room plays it
    await "the speaker '$speaker'" is_advertised
    "${phone[@]}" "$@" >>"$work/phone.log" 2>&1 &
    phone_pid=$!
    await "the phone's sound" hears "$phone_hz"
}

stop_phone() { # stop_phone [SIGNAL]
    kill "-${1:-TERM}" "$phone_pid"
    wait "$phone_pid" 2>/dev/null || true
}

await_music() { await "the music" hears "$music_hz"; }
property() { inside systemctl show --value --property "$1" "${2:-lanradio-airplay}"; }
half() { pgrep --ns "$init" --nslist pid --full "$1"; } # half PATTERN: the id of that program in the container
receiver() { half '^shairport-sync .*stdout'; }
sender() { half 'lanradio send --live'; }
has_restarted() { [ "$(property InvocationID)" != "$1" ] && [ "$(property SubState)" = running ]; }

restarts_after() { # restarts_after COMMAND...
    local before
    before=$(property InvocationID)
    "$@"
    await "a restart after $*" has_restarted "$before"
}

has_ended() {
    if receiver || sender; then fail "it still runs"; fi
}

has_the_port() {
    [ "$(property SubState)" = running ] || fail "lanradio-airplay does not run"
    [ "$(property ActiveState shairport-sync)" = inactive ] || fail "Debian's service has started"
}

mkdir -p "$root/srv/music"
ffmpeg -v error -nostdin -f lavfi -i "sine=$music_hz:duration=20" -ac 2 "$root/srv/music/tone.wav"
# None of these settings is meant for the AirPlay sender, so they are outside a section on purpose.
cat >"$root/etc/lanradio.conf" <<'END'
name = Kitchen
output = /var/lib/lanradio/heard.wav
library = /srv/music
resident = yes
page = 0.0.0.0:7777
mpd = yes
[send]
listen = yes
live-idle = 0
live-rate = 22050
END
boot
plug_in
apt_install /opt/package.deb
inside systemctl enable --now lanradio-listen
on_laptop send --quiet --loop "$root/srv/music" &
music_pid=$!
await_music

echo "without shairport-sync it fails once, and names the remedy"
! inside systemctl enable --now lanradio-airplay || fail "it has started"
await "the remedy" says 'sudo apt install shairport-sync' inside journalctl -u lanradio-airplay
[ "$(property ActiveState)" = failed ] || fail "it tries again"
inside systemctl disable lanradio-airplay

echo "one command replaces Debian's service, the phone is heard, and the music returns"
apt_install shairport-sync
await "Debian's service" inside systemctl is-active shairport-sync
echo "general = { name = \"$speaker\"; };" >"$root/etc/shairport-sync.conf"
inside systemctl enable --now lanradio-airplay
has_the_port
complaints=$(inside systemd-analyze verify --man=no lanradio-airplay.service 2>&1)
[ -z "$complaints" ] || fail "$complaints"
for _ in first second; do
    start_phone
    stop_phone
    await_music
done
[ "$(property NRestarts)" = 0 ] || fail "it has ended"

echo "it is no second room or resident, and has neither a page nor MPD"
[ "$(on_laptop rooms | grep -c Kitchen)" = 1 ] || fail "the rooms are: $(on_laptop rooms)"
[ ! -e "$root/var/lib/private/lanradio-airplay/resident" ] || fail "it is a resident"
ports=$(on "$box" ss --no-header --listening --tcp --numeric --processes | grep "pid=$(sender),")
! grep -E ':(777|660)[0-9] ' <<<"$ports" || fail "it has a port of the room"

for killed in receiver sender; do
    echo "after kill -9 of the $killed the music returns, and the phone can play again"
    start_phone
    restarts_after kill -KILL "$("$killed")"
    await_music
    stop_phone
done
start_phone

echo "the music returns if the phone vanishes"
stop_phone KILL
await_music

echo "it restarts if the receiver dies while no phone plays, before and after the first sound"
restarts_after kill -KILL "$(receiver)"
restarts_after kill -KILL "$(receiver)"

echo "stopping it ends both halves without force"
start_phone
inside systemctl stop lanradio-airplay
[ "$(property Result)" = success ] || fail "it has ended with: $(property Result)"
has_ended
await_music
stop_phone

echo "it outlasts an upgrade of either package, and a restart of Avahi"
inside systemctl start lanradio-airplay
apt_install --reinstall shairport-sync
has_the_port
restarts_after apt_install --reinstall /opt/package.deb
inside systemctl restart avahi-daemon
start_phone
stop_phone
await_music

echo "after a power cut it starts instead of Debian's service, and leaves the stored queue to a room that starts later"
await "the song on disk" compgen -G "${heard%/*}/resident/1/songs/*"
await "the queue on disk" compgen -G "${heard%/*}/resident/1/queues/*"
inside systemctl disable lanradio-listen
cut_power
ip netns pids "$laptop" | xargs -r kill -KILL
wait "$music_pid" || true
rm "$heard"
boot
await "the speaker" is_advertised
has_the_port
inside systemctl enable --now lanradio-listen
await_music

echo "lanradio stop ends the phone's sound, and the speaker comes back"
start_phone
restarts_after on_laptop stop
stop_phone

echo "with a passphrase and no AirPlay password it fails once, and names the remedies"
inside lanradio key --quiet --key-file /etc/lanradio.key >"$work/key"
! inside systemctl restart lanradio-airplay || fail "it has started"
await "the remedies" says AIRPLAY_OPEN=yes inside journalctl -u lanradio-airplay
[ "$(property ActiveState)" = failed ] || fail "it tries again"

echo "it works with a passphrase, a station of its own, and an AirPlay password that only root can read"
echo LANRADIO_STATION=bar >"$root/etc/default/lanradio-airplay"
speaker=Bar
echo "general = { name = \"$speaker\"; password = \"sesame\"; };" >"$root/etc/shairport-sync.conf"
chmod 600 "$root/etc/shairport-sync.conf"
inside systemctl stop lanradio-listen
rm "$heard"
inside systemctl restart lanradio-listen lanradio-airplay
on_laptop send --quiet --key-file "$work/key" --station bar --loop "$root/srv/music" &
await "the room" on_laptop tune --key-file "$work/key" Kitchen bar
await_music
await "the speaker" is_advertised
refusal=$(timeout 20 "${phone[@]}" wrong 2>&1) || true
[[ $refusal = *' 401 '* ]] || fail "a wrong password is not refused: $refusal"
start_phone sesame
stop_phone
await_music

echo "purging lanradio ends it, and lets Debian's service start again"
inside apt-get -qq purge lanradio >/dev/null
has_ended
left=$(cd "$root" && find . -iname '*airplay*')
[ "$left" = ./etc/default/lanradio-airplay ] || fail "left behind: $left"
# Debian's service does not run as root, and crashes if it cannot read its settings.
speaker=Debian
echo "general = { name = \"$speaker\"; };" >"$root/etc/shairport-sync.conf"
chmod 644 "$root/etc/shairport-sync.conf"
inside systemctl start shairport-sync
await "Debian's service" is_advertised
