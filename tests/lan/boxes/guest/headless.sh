#!/bin/bash
# The two commands of the manual on a box whose default card is HDMI without a screen. A screen is plugged in during the song.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

expect 'plughw:CARD=Dongle,DEV=0 is used instead' doctor
start_listener
lanradio send /srv/song.wav &
sleep 10
expect 'playing on plughw:CARD=Dongle,DEV=0 instead' log
expect 'Dongle,DEV=0 is in use by another program' doctor
echo 1 >/sys/module/cards/parameters/screen
wait $!
sleep 1
