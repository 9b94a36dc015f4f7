# A fresh system, `debian` or `ubuntu`, with the .deb of `make packages` in /opt. Sourced after support.sh; needs root.
#
# The system boots its own systemd in a container, with a network of two namespaces. It has no sound device, so it plays into a file.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # it shares its variables with support.sh and the checks

case ${1:-} in
debian) release=bookworm script=sid mirror=http://deb.debian.org/debian name='Debian 12' ;;
ubuntu) release=noble script=gutsy mirror=https://archive.ubuntu.com/ubuntu name='Ubuntu 24.04' ;; # by TLS: Debian lacks its key
*) fail "which one: debian or ubuntu?" ;;
esac
fresh=$target/installed/$release.tar work=$(mktemp -d) box=lr-$$-box laptop=lr-$$-laptop container='' init=''
root=$work/root heard=$work/root/var/lib/private/lanradio/heard.wav
unset LANRADIO_INTERFACE

inside() { nsenter --all --target "$init" env -i PATH=/usr/sbin:/usr/bin HOME=/root "$@"; }
on() { nsenter "--net=/run/netns/$1" "${@:2}"; }
on_laptop() { on "$laptop" "$(program_of amd64)" "$@"; }
apt_install() { # apt_install ARGUMENT...: with this machine's network
    nsenter --mount --pid --target "$init" env -i PATH=/usr/sbin:/usr/bin apt-get -qq install --no-install-recommends "$@" >/dev/null
}
has_booted() { init=$(pgrep -P "$container" -x systemd) && inside systemctl is-active multi-user.target; }
boot() {
    systemd-nspawn --quiet --boot --directory "$root" --machine "$box" --register=no --keep-unit --link-journal=no --console=read-only \
        --resolv-conf=off "--network-namespace-path=/run/netns/$box" </dev/null >"$work/console" 2>&1 &
    container=$!
    await systemd has_booted
}
cut_power() {
    [ -n "$container" ] || return 0
    kill -KILL "${init:-$container}" || true
    wait "$container" || true
    container='' init=''
}
plug_in() {
    ip link add lan0 netns "$box" type veth peer name lan0 netns "$laptop"
    on "$box" ip address add 10.77.0.1/24 dev lan0
    on "$laptop" ip address add 10.77.0.2/24 dev lan0
    for space in "$box" "$laptop"; do on "$space" ip link set lan0 up; done
}
says() { "${@:2}" | grep -F -- "$1" >/dev/null; }
finish() {
    local status=$?
    [ "$status" = 0 ] || [ -z "$init" ] || inside journalctl --no-pager -n 30 -u 'lanradio*' >&2 || true
    cut_power
    for space in "$box" "$laptop"; do
        ip netns pids "$space" | xargs -r kill -KILL || true
        ip netns delete "$space" || true
    done
    rm -rf --one-file-system "$work"
}
trap finish EXIT
for space in "$box" "$laptop"; do ip netns add "$space" && on "$space" ip link set lo up; done

mkdir -p "$root" "${fresh%/*}"
if [ -e "$fresh" ]; then
    tar -C "$root" -xf "$fresh"
else
    unshare --mount debootstrap --variant=minbase --include=systemd "$release" "$root" "$mirror" "$script" >/dev/null
    tar -C "$root" -cf "$fresh.part" . && mv "$fresh.part" "$fresh"
fi
sed -i s/https:/http:/ "$root/etc/apt/sources.list" # it has its own key by now
cp -L --remove-destination /etc/{hosts,resolv.conf} "$root/etc/"
apt-config dump Acquire::http >"$root/etc/apt/apt.conf.d/proxy"
chroot "$root" apt-get -qq update
(cd dist && sha256sum --check --quiet SHA256SUMS)
cp dist/lanradio_*_amd64.deb "$root/opt/package.deb"
