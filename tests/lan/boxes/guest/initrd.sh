#!/busybox sh
# shellcheck shell=dash
# The first process of a test's virtual machine. It mounts the disk and the folder that the host shares, and starts boot.sh.
set -e
/busybox mount -t devtmpfs dev /dev
for module in /modules/*; do /busybox insmod "$module"; done
while [ ! -e /dev/pmem0 ]; do /busybox sleep 0.1; done
/busybox mount -t ext4 /dev/pmem0 /new
/busybox mkdir /new/host /new/test
/busybox mount -t 9p -o trans=virtio,version=9p2000.L,msize=262144 host /new/host
# The guest's clock runs on while it waits for the host, so the test works with copies.
/busybox cp -r /new/host/* /cards.ko /new/test/
/busybox mount --move /dev /new/dev
exec /busybox switch_root /new /bin/bash /test/boot.sh
