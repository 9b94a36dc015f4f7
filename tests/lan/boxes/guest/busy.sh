#!/bin/bash
# Plays the song while the listener scans its library and takes an upload, and 100 other programs compete for the only core.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

mkdir -p /srv/music /srv/new
head -c 4044 /srv/song.wav >/srv/short.wav
perl -e 'link "/srv/short.wav", "/srv/new/$_.wav" for 1 .. 2000'
cp /srv/short.wav /srv/music/
printf '[listen]\nlibrary = /srv/music\n' >/etc/lanradio.conf
start_listener

lanradio send /srv/song.wav &
sender=$!
sleep 6
expect FF ps -L -o class= -p "$(systemctl show --value --property MainPID lanradio-listen)"
mv /srv/new /srv/music/
lanradio library rescan
curl -fsS -T /srv/song.wav "$PAGE/api/v1/schedule/sounds?name=long.wav" >/dev/null &
upload=$!
timeout 8 bash -c 'for _ in {1..100}; do while :; do :; done & done; wait' || true
wait "$upload"
wait "$sender"
expect 2001 lanradio library
sleep 1
