#!/usr/bin/env bash
# Builds the packages into dist/, with their checksums. On Debian 12 for amd64, so that they run on all that came after it.
#
#   scripts/packages.sh [amd64] [arm64] [armhf] [windows]     without a name, all of them
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/systems.sh
. scripts/systems.sh
umask 022
[ "$(uname -m)" = x86_64 ] || { echo "$0: packages are built on amd64; for this computer alone there is make install" >&2; exit 1; }
[ $# -gt 0 ] || set -- amd64 arm64 armhf windows

field() { sed -n "s/^$1 = \"\(.*\)\"/\1/p" Cargo.toml | head -n 1; }
version=$(field version) dist=$PWD/dist work=$target/packages
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
maintainer=${MAINTAINER:-$(git log -1 --format='%an <%ae>' 2>/dev/null || echo 'lanradio <root@localhost>')}

linux() { # linux ARCHITECTURE: a .deb, and a .tar.gz of the same files
    local root=$work/$1 gnu glibc alsa='libasound2t64 | libasound2'
    gnu=$(gnu_of "$1")
    install -D -s --strip-program="$gnu-strip" "$(program_of "$1")" "$root/usr/bin/lanradio"
    cp -r "$work/share" "$root/usr/"
    scripts/notices.sh "$(triple_of "$1")" >"$root/usr/share/doc/lanradio/LICENSES.txt"
    install -D -m 644 -t "$root/usr/lib/systemd/system" packaging/*.service
    install -D -m 644 -t "$root/usr/lib/systemd/system/shairport-sync.service.d" packaging/shairport-sync.service.d/*
    install -D packaging/airplay.sh "$root/usr/lib/lanradio/airplay"
    install -D -m 644 -t "$root/usr/lib/systemd/user" packaging/user/*.service
    # On armhf, libasound2t64 has another time_t than the one that this is built with.
    [ "$1" != armhf ] || alsa=libasound2
    glibc=$("$gnu-objdump" -p "$root/usr/bin/lanradio" | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -n 1)
    install -D -t "$root/DEBIAN" packaging/debian/*
    (cd "$root" && find usr -type f -exec md5sum {} + | sort -k 2 >DEBIAN/md5sums)
    cat >"$root/DEBIAN/control" <<END
Package: lanradio
Version: $version
Architecture: $1
Maintainer: $maintainer
Installed-Size: $(du -sk "$root/usr" | cut -f 1)
Depends: libc6 (>= $glibc), libgcc-s1, $alsa
Recommends: ffmpeg
Suggests: shairport-sync
Section: sound
Priority: optional
Description: multi-room audio on the local network, with no server
 Plays music in every room, in sync. If the sending computer drops out,
 another one takes over without a gap.
 .
 With ffmpeg installed, it also plays HE-AAC and HLS radio, WMA, AMR and
 other formats that it does not decode itself.
END
    SOURCE_DATE_EPOCH=$SOURCE_DATE_EPOCH dpkg-deb --root-owner-group -Zxz --build "$root" "$dist/lanradio_${version}_$1.deb" >/dev/null
    sed -i 's|/usr/bin/|/usr/local/bin/|; s|/usr/lib/lanradio/|/usr/local/lib/lanradio/|' "$root"/usr/lib/systemd/*/*.service
    tar -C "$root" --sort=name --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" --transform "s/^usr/lanradio-$version/" \
        -czf "$dist/lanradio-$version-linux-$1.tar.gz" usr
}

windows() {
    local root=$work/windows
    install -D -s --strip-program="$(gnu_of windows)-strip" "$(program_of windows)" "$root/lanradio.exe"
    cp packaging/windows/* "$root/"
    scripts/notices.sh "$(triple_of windows)" >"$root/LICENSES.txt"
    sed -i 's/\r\?$/\r/' "$root"/*.{txt,cmd}
    zip -q -9 -X -j "$dist/lanradio-$version-windows-amd64.zip" "$root"/*
}

home_assistant() { # a .zip to unpack in Home Assistant's configuration folder
    cp -r packaging/home-assistant "$work/"
    cp LICENSE-* "$work/home-assistant/custom_components/lanradio/"
    sed -i "s/\"version\": \".*\"/\"version\": \"$version\"/" "$work/home-assistant/custom_components/lanradio/manifest.json"
    (cd "$work/home-assistant" && zip -q -9 -X -r "$dist/lanradio-$version-home-assistant.zip" custom_components -x '*/__pycache__/*')
}

cargo build --profile "$profile" --locked # whatever is asked for: it writes the man pages
rm -rf "$work" "$dist" && mkdir -p "$dist"
env -i "$(program_of amd64)" --generate "$work/share"
gzip -9n "$work"/share/man/man1/*
install -D -m 644 -t "$work/share/doc/lanradio" README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE-*
# The source is not in the package, so the links to it become plain text.
sed -i -E 's/\[([^]]*)\]\([^)]*\.rs\)/\1/g' "$work/share/doc/lanradio/README.md"
# The manual, and the pictures and licences to which the README links.
find docs assets/README.md assets/*.png web/*.LICENSE -type f -exec install -D -m 644 {} "$work/share/doc/lanradio/{}" \;
install -m 644 -t "$work/share/doc/lanradio" packaging/copyright
printf 'lanradio (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' \
    "$version" "$maintainer" "$(date -uR -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$work/share/doc/lanradio/changelog.gz"
for system; do
    [ "$system" = amd64 ] || scripts/cross.sh "$system" build --profile "$profile"
    if [ "$system" = windows ]; then windows; else linux "$system"; fi
done
home_assistant
cd "$dist" && sha256sum lanradio* >SHA256SUMS && ls -lh
