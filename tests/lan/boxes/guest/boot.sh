#!/bin/bash
# Process 1 after the initrd. It prepares the box and starts systemd, which runs this script again to do the test.
# CARDS and SCREEN come from the kernel's command line.
export PATH=/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8
[ -e /test/cards.ko ] || { echo "$0 is for the virtual machines of make test-box only" >&2; exit 2; }

# Gives the box a name, its sound cards, and a network that leads nowhere.
prepare() {
    mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t debugfs debugfs /sys/kernel/debug &&
        echo box >/etc/hostname && echo '127.0.0.1 localhost box' >/etc/hosts && : >/etc/resolv.conf &&
        ip link set lo up && ip link add eth0 type dummy && ip link set eth0 multicast on up &&
        ip address add 10.77.0.1/24 dev eth0 && ip route add default dev eth0 &&
        insmod /test/cards.ko "cards=$CARDS" "screen=$SCREEN"
}

start_systemd() {
    local unit
    printf '%s\n' '[Unit]' 'Requires=multi-user.target' 'After=multi-user.target' \
        '[Service]' 'ExecStart=/bin/bash /test/boot.sh test' >/etc/systemd/system/test.service
    # These only slow down the start.
    for unit in getty.target timers.target modprobe@.service systemd-{logind,update-utmp,random-seed}.service; do
        ln -s /dev/null "/etc/systemd/system/$unit"
    done
    systemd-machine-id-setup
    exec /sbin/init --unit=test.service
}

run_test() {
    mkdir /results
    mv /test/song.wav /srv/
    (dpkg -i /test/lanradio.deb >/dev/null && cd /root && timeout 500 bash /test/script.sh) >/results/output 2>&1 </dev/null
    echo $? >/results/status
    journalctl --no-pager --output short-monotonic --unit 'lanradio*' >>/results/output
    cp -r /results /host/
    cp -r /sys/kernel/debug/cards /host/results/
}

if [ "${1:-}" = test ]; then run_test; else prepare && start_systemd; fi
echo o >/proc/sysrq-trigger
sleep 60
