#!/usr/bin/env bash
# Does the .deb of `make packages` make a fresh system play, after every power cut, and leave nothing behind? Needs root.
#
#   tests/installed/deb.sh debian|ubuntu
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/installed/support.sh
. tests/installed/support.sh
# shellcheck source=tests/installed/container.sh
. tests/installed/container.sh "${1:-}"
printf 'name = Kitchen\nttl = 2\n[listen]\noutput = /var/lib/lanradio/heard.wav\n' >"$root/etc/lanradio.conf"
boot
plug_in
on_laptop send --quiet --loop assets/demo.ogg &

echo "two commands, and it plays"
began=$(date +%s%3N)
apt_install /opt/package.deb
inside systemctl enable --now lanradio-listen
await music has_music "$heard"
took=$(($(date +%s%3N) - began))
! inside sh -c 'command -v cc' || fail "it has a compiler"
complaints=$(inside systemd-analyze verify --man=no lanradio-listen.service lanradio-send@srv.service 2>&1)
[ -z "$complaints" ] || fail "$complaints"

echo "the user's file beats the machine's"
says 77.77/2 inside lanradio sdp || fail "/etc/lanradio.conf is not read"
install -D /dev/stdin "$root/root/.config/lanradio.conf" <<<'ttl = 3'
says 77.77/3 inside lanradio sdp || fail "the user's file is not read"

echo "after a power cut it plays, though network and station come late"
on_laptop stop
cut_power
on "$box" ip link delete lan0
rm "$heard"
boot
await "the listener" test -e "$heard"
plug_in
on_laptop send --quiet --loop assets/demo.ogg &
await music has_music "$heard"
on_laptop stop

echo "it sends a folder in a closed home that comes late, and again after a power cut"
install -d -m 700 "$root/home/ann"
inside systemctl enable --now 'lanradio-send@home-ann-My Music'
await "a second try" says restart inside journalctl -u 'lanradio-send*'
install -D -m 644 -t "$root/home/ann/My Music" assets/demo.ogg
await "its station" says Kitchen on_laptop status
sed -i /^output/d "$root/etc/lanradio.conf"
inside systemctl restart lanradio-listen
await "its room" on_laptop volume Kitchen 55
await "the volume on disk" compgen -G "${heard%/*}/volume-*.json"
await "the queue on disk" compgen -G "${heard%/*}/resident/1/queues/*"
await "the song on disk" compgen -G "${heard%/*}-send/resident/1/songs/*"
cut_power
boot
await "the queue of before" says 'resuming the queue' inside journalctl --boot -u 'lanradio*'
on_laptop listen --quiet --output "$work/laptop.wav" &
await "its music" has_music "$work/laptop.wav"

echo "without a sound device it waits for one, as loud as it was left"
await "the volume of before" says 55 on_laptop volume
await "its complaint" says 'sound device' inside journalctl --boot -u lanradio-listen
says NRestarts=0 inside systemctl show lanradio-listen || fail "it has ended"

echo "a passphrase that only root can read holds for both services"
inside lanradio key --quiet --key-file /etc/lanradio.key >"$work/key"
inside systemctl stop lanradio-listen 'lanradio-send@*'
on_laptop stop || true
inside systemctl start lanradio-listen 'lanradio-send@home-ann-My Music'
await "its room, with the key" on_laptop volume --key-file "$work/key" Kitchen 44
! on_laptop stop || fail "it is stopped without the key"
rm -r "$root/etc/lanradio.key" "$root/root/.local/state/lanradio" # root made them, not the package

echo "removing it keeps its state, and purging it leaves what the user wrote"
rm "$heard"
inside apt-get -qq remove lanradio >/dev/null
! pgrep --ns "$init" --nslist pid -x lanradio || fail "it still runs"
[ -d "${heard%/*}/resident" ] || fail "its state is gone"
inside apt-get -qq purge lanradio >/dev/null
left=$(cd "$root" && find . -iname '*lanradio*' ! -path './var/lib/dpkg/*' | sort | xargs)
[ "$left" = "./etc/lanradio.conf ./root/.config/lanradio.conf" ] || fail "left behind: $left"
! grep lanradio "$root"/etc/{passwd,group} || fail "its user is left behind"

echo "a fresh $name took $((took / 1000)).$((took % 1000 / 100)) s from apt install to 0.8 s of music"
