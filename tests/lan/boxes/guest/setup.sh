#!/bin/bash
# `lanradio setup` on a fresh box: at a terminal, unattended, with settings that lock a choice, and as a further box.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

screen=/tmp/screen
touch "$screen"
trap '[ $? = 0 ] || cat "$screen"' EXIT

open_terminal() { # runs setup on a pseudo-terminal, whose keyboard is descriptor 3
    rm -f /tmp/keyboard
    mkfifo /tmp/keyboard
    : >"$screen"
    script --quiet --return --flush --command 'exec lanradio setup' /dev/null </tmp/keyboard >"$screen" &
    terminal=$!
    exec 3>/tmp/keyboard
}

close_terminal() { # close_terminal EXIT_CODE
    local code=0
    await 60 has_ended "$terminal"
    wait "$terminal" || code=$?
    exec 3>&-
    cat "$screen"
    [ "$code" = "$1" ] || fail "setup has exited with $code"
}

has_ended() { ! kill -0 "$1"; }

asks() { # asks TEXT: whether the last line has it, and has not been answered
    local line
    line=$(tail -n 1 "$screen")
    [[ $line == *"$1"* && $line != *$'\r'* ]]
}

answer() { # answer QUESTION ANSWER
    await 60 asks "$1"
    echo "$2" >&3
    sleep 1
}

listen_to_chime() {
    await 60 asks 'Do you hear a chime'
    sleep 4
}

refuses() { # refuses TEXT FLAG...: unattended setup must fail with TEXT
    local output
    ! output=$(lanradio setup "${@:2}" 2>&1) || fail "setup ${*:2} has succeeded: $output"
    [[ $output == *"$1"* ]] || fail "setup ${*:2} does not say '$1', but: $output"
}

as_page() { # as_page COMMAND JSON
    curl --fail-with-body -sS -H "Authorization: Bearer $(lanradio key api --quiet)" --json "$2" "$PAGE/api/v1/site/$1"
}

has_device() { lanradio rooms --json | grep -E "\"device\": ?\"[^\"]*$1"; }
is_offered() { lanradio search --json "$1" | grep -E '"available": ?true'; }
process() { systemctl show --value --property MainPID lanradio-listen; }

is_untouched() {
    [ ! -e /etc/lanradio.key ] || fail "a passphrase was saved"
    ! systemctl is-active --quiet lanradio-listen || fail "the service was started"
}

echo "only the first installation names setup"
! says 'lanradio setup' dpkg -i /test/lanradio.deb || fail "an upgrade names setup"
dpkg --purge lanradio >/dev/null
expect 'sudo lanradio setup' dpkg -i /test/lanradio.deb

echo 'pi:x:1000:1000::/home/pi:/bin/sh' >>/etc/passwd
install -d -m 700 -o pi /home/pi
install -d /home/pi/Music
install -m 644 /srv/song.wav /home/pi/Music/homesong.wav
printf '%s\n' 'max-volume = 150 # the neighbours' '' '# Takeover' '[listen]' 'priority = 3' >/etc/lanradio.conf
cp /etc/lanradio.conf /root/before.conf

echo "it needs root, and does not take silence for the first box"
expect 'sudo lanradio setup' setpriv --reuid pi --regid nogroup --clear-groups lanradio setup
refuses --first-box --name Counter
is_untouched

echo "the first box, at a terminal, with a umask that would hide the settings from the service"
umask 077
SUDO_USER=pi open_terminal
umask 022
answer 'first computer' y
answer 'Create a passphrase? [Y/n]' ''
answer 'name [box]' Counter
# Chime 1 is on the dongle, and chime 2 on the headphone jack. HDMI has no screen.
until listen_to_chime && asks Headphones; do answer 'a chime' n; done
answer 'a chime' y
# shellcheck disable=SC2088 # setup expands it
answer 'music folder' '~/Music'
close_terminal 0
words=$(cat /etc/lanradio.key)
expect "$words" cat "$screen"
expect "#key=$(lanradio key page)" cat "$screen"
expect █ cat "$screen"
expect 'Songs found so far: 1.' cat "$screen"
expect '1  /home/pi/Music' cat "$screen"
expect Counter setpriv --reuid pi --regid nogroup --clear-groups env HOME=/home/pi lanradio rooms
expect 'with sudo' setpriv --reuid nobody --regid nogroup --clear-groups env HOME=/nonexistent lanradio qr
systemctl is-enabled --quiet lanradio-listen || fail "the service is not enabled"
await 10 is_offered homesong
[ "$(stat -c %a /home/pi /etc/lanradio.key /etc/lanradio.conf | xargs)" = '700 600 644' ] || fail "a file has the wrong permissions"
sed '1a library = /home/pi/Music' /root/before.conf | diff - /etc/lanradio.conf || fail "other settings have changed"

echo "the page can rename the room, whose device has survived the restart for the music"
as_page rename '{"room": "Counter", "name": "Bar"}'
as_page test-sound '{"room": "Bar"}' # chime 3
sleep 4

echo "a second run shows the present values, and Ctrl-C undoes the trial of another card"
running=$(process)
open_terminal
answer 'name [Bar]' ''
answer 'Keep it? [Y/n]' n
listen_to_chime # 4
printf '\003' >&3
close_terminal 1
has_device Headphones || fail "the device was not restored"
expect 'CARD=Headphones' doctor

echo "unattended, it changes only what the flags name, and does not interrupt the service"
cp /etc/lanradio.conf /root/before.conf
address=$(lanradio setup --first-box yes --name Terrace --output Dongle --library /home/pi/Music)
[ "$address" = "$PAGE/" ] || fail "the output is not just the page's address, but: $address"
as_page test-sound '{"room": "Terrace"}' # chime 5
sleep 4
diff /root/before.conf /etc/lanradio.conf || fail "the settings have changed"
[ "$(cat /etc/lanradio.key)" = "$words" ] || fail "the passphrase was replaced"
[ "$(process)" = "$running" ] || fail "the service was restarted"

echo "music that the service cannot read is reported, stays private, and does not replace the folder"
install -D -m 600 /srv/song.wav /srv/private/song.wav
refuses 'chmod -R a+rX' --library /srv/private
[ "$(stat -c %a /srv/private/song.wav)" = 600 ] || fail "the song's permissions have changed"
diff /root/before.conf /etc/lanradio.conf || fail "the unreadable folder was kept"
await 20 is_offered homesong

echo "settings that lock the name and the device are handed over, but only at a terminal"
printf '%s\n' 'name = Cellar' 'output = Headphones' >>/etc/lanradio.conf
systemctl restart lanradio-listen
refuses 'name = Cellar' --name Attic
open_terminal
answer 'into a comment' y
answer 'name [Cellar]' ''
answer 'into a comment' y
answer 'Keep it? [Y/n]' ''
answer 'or none [/home/pi/Music]' none
close_terminal 0
expect $'# name = Cellar\n# output = Headphones' cat /etc/lanradio.conf
has_device Headphones || fail "the device was not handed over"
as_page rename '{"room": "Cellar", "name": "Attic"}'

echo "as a further box, it saves nothing until a running box has accepted the words"
systemctl disable --quiet --now lanradio-listen
lanradio site reset
mv /etc/lanradio.key /root/words
refuses 'no other computer answers' --first-box no --key-file /root/words
is_untouched
ip address add 10.77.0.2/24 dev eth0
lanradio listen --quiet --interface 10.77.0.2 --key-file /root/words --name Office --output null --page off &
office=$!
await 30 lanradio rooms --key-file /root/words --expect 1
refuses --key-file --first-box no
open_terminal
answer 'first computer' y
answer 'Join that computer instead? [Y/n]' ''
answer 'six words' 'these are not the right words'
answer 'Try again?' n
close_terminal 1
expect 'not the passphrase of the computer at 10.77.0.2' cat "$screen"
is_untouched
lanradio setup --first-box no --key-file /dev/stdin --name Hall < <(echo "${words^^}")
[ "$(cat /etc/lanradio.key)" = "$words" ] || fail "the passphrase was not saved"
await 20 lanradio rooms --expect 2
expect Hall lanradio rooms
expect Office lanradio rooms
kill "$office"
