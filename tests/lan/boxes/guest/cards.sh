#!/bin/bash
# Plays the song on every card at once, through one copy of the packaged listener for each. Meanwhile, NTP corrects the clock by 0.2 s.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

# CLOCK_MONOTONIC, which NTP slews, less CLOCK_MONOTONIC_RAW. System call 228 is clock_gettime.
slewed_ms() {
    perl -e 'sub now { syscall(228, $_[0], my $t = "\0" x 16); ($s, $ns) = unpack "q2", $t; $s * 1e3 + $ns / 1e6 } printf "%d", now(1) - now(4)'
}

# adjtimex, as systemd-timesyncd calls it: ADJ_OFFSET | ADJ_STATUS | ADJ_TIMECONST | ADJ_NANO, STA_PLL, and a time constant of 1.
slew() { perl -e 'syscall(159, my $timex = pack "I x4 q x24 i x4 q x152", 0x2031, 2e8, 1, 1) >= 0 or die $!'; }

# Each card is named in another of the ways that users know.
outputs=(vc4 'hw:1,0' plughw:Dongle Coarse 'hw:4,0' Exact)
for number in "${!outputs[@]}"; do
    sed "s/^StateDirectory=.*/&-$number/; s/^ExecStart=.*/& --name room$number --output ${outputs[number]}/" \
        /usr/lib/systemd/system/lanradio-listen.service >"/etc/systemd/system/lanradio-room$number.service"
done
systemctl daemon-reload
systemctl start lanradio-room{0..5}
await 30 lanradio rooms --expect 6

lanradio send /srv/song.wav &
sleep 25
slew
sleep 40
(($(slewed_ms) > 180)) || fail "the clock was not slewed"
lanradio status --verbose | tee /tmp/status
[ "$(grep -c 'no gaps' /tmp/status)" = 6 ] || fail "not every room is well"
! grep -E 'underrun|cut' /tmp/status || fail "a dropout was counted"
wait $!
sleep 1
