#!/bin/bash
# Music in a private home directory, and on a stick that a desktop mounts, for the listener and for the sender.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

stick=/media/pi/STICK

plug_in() { # plug_in SONG: a new file system, with the earlier songs and this one
    rm -f /root/stick
    mkfs.vfat -C /root/stick 8192 >/dev/null
    cp -p /srv/song.wav "/root/songs/$1.wav"
    mkdir "$stick"
    mount -o loop,uid=pi,umask=0 /root/stick "$stick"
    cp --preserve=timestamps /root/songs/* "$stick/"
}

eject() {
    umount "$stick"
    rmdir "$stick"
    sleep 1
    [ -z "$(losetup --all)" ] || fail "the ejected stick is still in use"
}

is_offered() { lanradio search --json "$1" | grep -E '"available": ?true'; }

as_listener() { # as_listener COMMAND...: with its user, groups and view of the file system
    local pid
    pid=$(systemctl show --value --property MainPID lanradio-listen)
    nsenter --mount --target "$pid" setpriv --reuid "$(stat -c %u "/proc/$pid")" --regid audio --clear-groups "$@"
}

echo 'pi:x:1000:1000::/home/pi:/bin/sh' >>/etc/passwd
install -d -m 700 -o pi /home/pi /media/pi
install -d /home/pi/Music /home/pi/Letters /home/ann /root/songs
cp /srv/song.wav /home/pi/Music/homesong.wav
touch /home/{pi/Letters,ann}/letter
# One of the user's links leads to their own music, and the other into a home that they cannot enter.
install -d -m 700 /home/bob
install -D -m 644 /srv/song.wav /home/bob/Diary/letter
install -D -m 644 /srv/song.wav /home/pi/Downloads/linkedsong.wav
ln -s Downloads /home/pi/Own && ln -s /home/bob/Diary /home/pi/Foreign && chown --no-dereference pi /home/pi/{Own,Foreign}
ln -s /home/pi/Foreign /srv/indirect
echo "library = /home/pi/Music:/home/pi/Own:/home/pi/Foreign:/srv/indirect:$stick" >/etc/lanradio.conf

echo "the listener offers the home at once, and a stick that comes later"
start_listener
await 5 is_offered homesong
await 5 is_offered linkedsong
plug_in first
await 15 is_offered first
expect "$stick" lanradio library
! says lanradio-mirror lanradio library || fail "the mirror's path is shown"

echo "it sees nothing else, and cannot write"
expect 'cannot give the service access to /home/pi/Foreign' log
[ -z "$(as_listener find /home /media /run -name letter 2>/dev/null)" ] || fail "it sees a letter"
as_listener test -r "/run/lanradio-mirror/listen$stick/first.wav" || fail "the test looks in the wrong place"
! as_listener touch "/run/lanradio-mirror/listen$stick/new" 2>/dev/null || fail "it can write to the stick"
! setpriv --reuid nobody --regid nogroup --clear-groups ls /run/lanradio-mirror/listen 2>/dev/null || fail "others can read the mirror"

echo "it lets go of an ejected stick, and finds it again"
eject
plug_in second
await 45 is_offered second

echo "so does a sender"
: >/etc/lanradio.conf
systemctl restart lanradio-listen
systemctl start lanradio-send@media-pi-STICK
await 20 says second lanradio queue
eject
plug_in third
await 60 says third lanradio queue
[ "$(systemctl show --value --property NRestarts lanradio-send@media-pi-STICK)" = 0 ] || fail "the sender has restarted"

systemctl stop lanradio-listen lanradio-send@media-pi-STICK
sleep 1
! findmnt --list | grep lanradio-mirror || fail "a mirror is left"
