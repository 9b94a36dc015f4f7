#!/bin/bash
# What the packaged listener makes of the hardware clock, of a time daemon, and of a zone's old name.
# shellcheck source=tests/lan/boxes/guest/support.sh
. /test/support.sh

has_source() { says "\"$1\"" curl -fs "$PAGE/api/v1/schedule"; }

expect 'counts as a battery clock' doctor

echo "fake-hwclock sets the clock back by a power cut of three hours"
date --set '-3 hours' >/dev/null
expect 'the hardware clock is 180 minutes ahead' doctor
start_listener
await 10 has_source untrusted

echo "a browser in India adds the first rule"
[ ! -e /usr/share/zoneinfo/Asia/Calcutta ] || fail "this system has the old name"
curl -fsS --json '{"when": "daily 08:00", "announce": "bell", "zone": "Asia/Calcutta"}' "$PAGE/api/v1/schedule/add"
expect Asia/Calcutta lanradio schedule

echo "the clocks agree again, more than a minute after the start"
sleep 70
date --set '+3 hours' >/dev/null
await 80 has_source battery

echo "a time daemon that leaves no files synchronises the clock"
# adjtimex with ADJ_MAXERROR | ADJ_STATUS: an error of 10 ms, and no flags.
perl -e 'syscall(159, my $timex = pack "I x4 x16 q x8 i x164", 0x14, 10000, 0) >= 0 or die $!'
await 310 has_source ntp
