#!/usr/bin/env bash
# Builds what the virtual machines of `make test-box` boot from, in target/box. Needs root, on Debian 12 for amd64.
#
#   debian12.disk, debian13.disk   minimal systems with systemd and ALSA; they are built once, and kept
#   vmlinuz, initrd                the kernel that apt offers here, with the driver of the mock sound cards
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/systems.sh
. scripts/systems.sh

box=$target/box
sources=$PWD/tests/lan/boxes
packages=systemd,systemd-sysv,udev,dbus,kmod,alsa-utils,iproute2,procps,curl,tzdata,dosfstools
modules=(virtio_pci nfit nd_pmem crc32c_generic ext4 9pnet_virtio 9p autofs4 dummy snd-pcm loop vfat nls_cp437 nls_ascii)
kernel=$(apt-cache depends linux-headers-amd64 | sed -n 's/.*Depends: linux-headers-//p')

mkdir -p "$box"
scratch=$(mktemp -d -p "$box")
trap 'rm -rf --one-file-system "$scratch"' EXIT

disk() { # disk NUMBER SUITE
    local disk=$box/debian$1.disk
    [ ! -e "$disk" ] || return 0
    # In its own mount namespace, an interrupted build cannot leave this machine's /dev mounted in the scratch folder.
    unshare --mount mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "--include=$packages" "$2" "$scratch/$2"
    mke2fs -q -t ext4 -d "$scratch/$2" "$scratch/disk" 2G
    mv "$scratch/disk" "$disk"
}

# The kernel is unpacked, not installed.
unpack_kernel() {
    [ ! -d "$box/$kernel" ] || return 0
    (cd "$scratch" && apt-get -qq -o APT::Sandbox::User=root download "linux-image-$kernel" busybox-static)
    for deb in "$scratch"/*.deb; do dpkg-deb -x "$deb" "$scratch/kernel"; done
    depmod -b "$scratch/kernel" "$kernel"
    mv "$scratch/kernel" "$box/$kernel"
}

initrd() {
    local root=$scratch/initrd number=10 module
    mkdir -p "$root"/{dev,new,modules} "$scratch/driver"
    while read -r module; do
        cp "$module" "$root/modules/$((number++)).ko"
    done < <(modprobe --show-depends -C /dev/null -d "$box/$kernel" -S "$kernel" -a "${modules[@]}" | awk '$1 == "insmod" && !seen[$2]++ { print $2 }')
    cp "$sources/cards.c" "$scratch/driver/"
    printf 'obj-m := cards.o\nccflags-y := -Werror\n' >"$scratch/driver/Kbuild"
    make --silent -C "/usr/src/linux-headers-$kernel" "M=$scratch/driver" modules
    cp "$scratch/driver/cards.ko" "$box/$kernel/bin/busybox" "$root/"
    install "$sources/guest/initrd.sh" "$root/init"
    (cd "$root" && find . | cpio --quiet -o -H newc) >"$box/initrd"
    cp "$box/$kernel/boot/vmlinuz-$kernel" "$box/vmlinuz"
}

disk 12 bookworm
disk 13 trixie
unpack_kernel
initrd
