# A mock computer for `lanradio setup`, in new namespaces: a throw-away /etc, the user pi, and a stand-in for systemctl.
# The first argument is the program. The test's own commands follow this text.
# shellcheck shell=bash
set -eu
trap 'echo "FAILED: $BASH_COMMAND" >&2' ERR
[ $$ = 1 ] # It must not run outside its namespaces.

exec 3<"$1"
# The services store their state in these two, and would report a tmpfs as a problem.
mkdir -m 755 home lib
mount --no-canonicalize --bind home /home
mount --no-canonicalize --bind lib /var/lib
for folder in /run /root /srv; do mount -t tmpfs -o mode=755 empty $folder; done
mkdir /run/bin /run/upper /run/work /var/lib/lanradio
cat <&3 >/run/bin/lanradio
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work etc /etc
ip link set lo up
rm -rf /etc/lanradio.* /etc/alsa
sed -i '/^pi:/d' /etc/passwd
echo 'pi:x:4321:4321::/home/pi:/bin/sh' >>/etc/passwd
echo 'pcm.!default { type plug slave.pcm "null" }' >/etc/asound.conf
install -d -o pi -m 700 /home/pi /run/user/4321

cat >/run/bin/systemctl <<'END'
#!/bin/bash
if [ "$1" = --user ]; then
    shift
    cd "${XDG_RUNTIME_DIR:?}" && [ ! -e broken ] || exit 1
else
    cd /run && export STATE_DIRECTORY=/var/lib/lanradio
fi
stop() { [ ! -e service.pid ] || { kill "$(cat service.pid)"; flock service.lock rm service.pid; }; }
# Unlike a real unit, the service would inherit the signals that setup has blocked.
start() { [ -e service.pid ] || { env --default-signal setsid flock -F service.lock lanradio listen --resident &>>service.log & echo $! >service.pid; }; }
case $* in
*LoadState*) echo loaded ;;
*UnitFileState*) [ -e service.pid ] && echo enabled || echo disabled ;;
enable*) start ;;
disable*) stop ;;
restart*) stop && start ;;
esac
END
chmod 755 /run/bin/*
unset "${!XDG_@}" "${!LANRADIO_@}" "${!ALSA_@}" SUDO_USER
export PATH=/run/bin:$PATH HOME=/root LANRADIO_INTERFACE=lo
cd /home/pi

sudo() { SUDO_USER=pi "$@"; }
pi() { HOME=/home/pi setpriv --reuid 4321 --regid 4321 --clear-groups "$@"; }

answering() { # answering ANSWER...: runs setup on a terminal, and ends the input after these answers
    { printf '%s\n' "$@"; printf '\004'; } | sudo script --quiet --command 'lanradio setup' /dev/null
}

says() { # says TEXT COMMAND...: whether its output contains TEXT, whatever its exit code
    local output
    output=$("${@:2}" 2>&1 || true)
    echo "$output" >&2
    [[ $output == *"$1"* ]]
}
