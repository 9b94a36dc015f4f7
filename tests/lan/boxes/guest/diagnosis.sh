#!/bin/bash
# `doctor` on a DAC with only 44.1 kHz and a quiet mixer, and `status` after the listener has stalled.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

expect 'plays at 44100 Hz' doctor --output USB
amixer -q sset PCM -- -45dB
expect 'very low' doctor --output USB
amixer -q sset PCM 0dB mute
expect 'is muted' doctor

# The default device has only that rate too.
start_listener
lanradio send /srv/song.wav &
sleep 8
expect 'is muted' doctor --output USB
expect 'no gaps' lanradio status
systemctl kill --signal STOP lanradio-listen
sleep 0.3
systemctl kill --signal CONT lanradio-listen
await 8 says stuttered lanradio status
expect underrun lanradio status --verbose
lanradio status --verbose
wait $!
