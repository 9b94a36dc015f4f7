#!/usr/bin/env bash
# Runs a command on a system that has PipeWire, WirePlumber and the mock loudspeaker of tests/lan/pipewire. Needs root, on Debian 12.
#
# Installing PipeWire's plugin for ALSA would remove PulseAudio, which other tests need. So the packages are unpacked, and laid over /usr
# for this command alone. They come from the backports, which have the PipeWire of Debian 13.
set -euo pipefail
cd "$(dirname "$0")/.."

root=$(realpath -m "${CARGO_TARGET_DIR:-target}")/pipewire
packages=(libpipewire-0.3-{0,modules,dev} libspa-0.2-{modules,dev} pipewire-{bin,alsa,pulse} wireplumber libwireplumber-0.5-0 liblua5.4-0)

unpack() (
    mkdir -p "$root/apt/lists/partial"
    cd "$root/apt"
    # shellcheck disable=SC2016 # a placeholder of apt
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' 'Origin: Debian' | sed -n 1p)
    for suite in bookworm bookworm-backports; do
        echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main"
    done >sources
    apt=(apt-get -qq -o APT::Sandbox::User=root -o "Dir::Etc::sourcelist=$PWD/sources" -o Dir::Etc::sourceparts=-
        -o "Dir::State::lists=$PWD/lists" -o "Dir::Cache=$PWD")
    "${apt[@]}" update
    "${apt[@]}" -t bookworm-backports download "${packages[@]}"
    for deb in *.deb; do dpkg-deb -x "$deb" unpacked; done
    mv unpacked/usr "$root/usr"
    rm -r "$root/apt"
)

[ -d "$root/usr" ] || unpack
cc -O1 -Wall -Werror -isystem "$root/usr/include/pipewire-0.3" -isystem "$root/usr/include/spa-0.2" tests/lan/pipewire/speaker.c \
    "$root"/usr/lib/*/libpipewire-0.3.so -o "$root/usr/bin/mock-speaker"
# WirePlumber does not start without logind's folder of users.
# shellcheck disable=SC2016 # expanded by the inner shell
exec unshare --mount sh -ec '
    mount -t overlay overlay -o "lowerdir=$0/usr:/usr" /usr
    mount -t tmpfs tmpfs /run
    mkdir -p /run/systemd/users
    mount -t tmpfs tmpfs /etc/alsa/conf.d
    cp /usr/share/alsa/alsa.conf.d/50-p*.conf /etc/alsa/conf.d
    exec "$@"' "$root" "$@"
