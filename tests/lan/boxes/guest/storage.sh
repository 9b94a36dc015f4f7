#!/bin/bash
# Uploads to the packaged listener, and what is left of them after `apt remove` and `apt purge`.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

upload() { curl --fail-with-body -sS -T /srv/song.wav "$PAGE/$1"; }

start_listener
upload song.wav
upload api/v1/announce
upload 'api/v1/schedule/sounds?name=gong.wav'
lanradio schedule add 'mon-fri 08:00' --announce gong.wav

apt-get -qq remove lanradio >/dev/null
! pgrep -x lanradio || fail "it still runs"
dpkg -i /test/lanradio.deb >/dev/null
start_listener
expect 'mon-fri 08:00' lanradio schedule
expect gong lanradio schedule sounds

# Nothing above creates these folders, and the purge must delete them too.
mkdir -p /var/lib/private/lanradio/{plain/1-1,backups}
apt-get -qq purge lanradio >/dev/null
[ ! -e /var/lib/private/lanradio ] || fail "the purge has left $(find /var/lib/private/lanradio)"
