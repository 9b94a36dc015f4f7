#!/bin/sh
# Is everything here that `make LEVEL` needs? Looks first; installs what is missing where it may; else says what to do.
#
#   scripts/setup.sh build|test|lint|check-windows|check-macos|fuzz|test-lan|test-box|figures|manual|packages|release-check|cargo-deny|actionlint
#
# Without this, a machine with no cmake answers with a build script's panic of fifty lines. It installs only with
# apt-get, and only as root or with a sudo that asks nothing; otherwise it stops with one line that can be pasted.
set -eu
# shellcheck source=scripts/systems.sh
. "$(dirname "$0")/systems.sh"

oldest_minor=100 # rust-version of Cargo.toml is 1.100
oldest_node=26 # engines of scripts/page/package.json
level=${1:-build}
PATH=$PATH:/usr/sbin:/sbin # where Debian keeps nft and ip, and a user's PATH does not look
case $level in
build | test | lint | check-windows | check-macos | fuzz | manual | packages | cargo-deny | actionlint) ;;
test-lan | test-box | figures | release-check) [ "$(id -u)" = 0 ] || { echo "lanradio set-up: network namespaces need root; run make with  sudo -E" >&2; exit 1; } ;;
*) echo "usage: $0 build|test|lint|check-windows|check-macos|fuzz|test-lan|test-box|figures|manual|packages|release-check|cargo-deny|actionlint" >&2; exit 2 ;;
esac

say() { echo "lanradio set-up: $*" >&2; }
stop() { say "$*"; exit 1; }
has() { command -v "$1" >/dev/null 2>&1; }

# --- Rust: never installed from here; which toolchain to have is the user's choice ---------------------------------

check_rust() {
    has cargo || stop "no Rust found: install 1.$oldest_minor or newer with  curl https://sh.rustup.rs -sSf | sh  and open a new shell"
    version=$(cargo --version 2>/dev/null | cut -d' ' -f2) || version=
    major=${version%%.*}
    minor=${version#*.} minor=${minor%%.*}
    case $major$minor in '' | *[!0-9]*) stop "'cargo --version' does not work: run it by hand, or install Rust from https://rustup.rs" ;; esac
    if [ "$major" -eq 1 ] && [ "$minor" -lt $oldest_minor ]; then
        stop "cargo $version is too old, 1.$oldest_minor or newer is needed: run  rustup update stable  or install from https://rustup.rs (packages of distributions are often older)"
    fi
    case $level in lint | check-*) ;; *) return 0 ;; esac
    cargo fmt --version >/dev/null 2>&1 && cargo clippy --version >/dev/null 2>&1 && return
    has rustup || stop "cargo fmt and cargo clippy are missing: install your distribution's rustfmt and clippy packages"
    say "adding rustfmt and clippy to the Rust toolchain"
    rustup component add rustfmt clippy >&2 || stop "could not add them: run  rustup component add rustfmt clippy"
}

# --- what is missing, in the words of each package manager ---------------------------------------------------------

apt= dnf= pacman= brew= what=
need() { # need WHAT APT DNF PACMAN BREW, a dash where that system has it anyway or cannot have it
    what="$what${what:+, }$1"
    [ "$2" = - ] || apt="$apt $2"
    [ "$3" = - ] || dnf="$dnf $3"
    [ "$4" = - ] || pacman="$pacman $4"
    [ "$5" = - ] || brew="$brew $5"
}

links() { # can LANGUAGE's compiler $2 make a program? (Debian's gcc comes without the C library's headers)
    scratch=$(mktemp)
    printf '#include <stdlib.h>\nint main(void) { return 0; }\n' | "$2" -x "$1" - -o "$scratch" >/dev/null 2>&1 && ok=0 || ok=1
    rm -f "$scratch"
    return $ok
}

has_gstreamer() { # the tools, Opus (base), RTP and WAV (good): the interop tests play against them
    has gst-launch-1.0 && has gst-inspect-1.0 || return 1
    for element in opusdec rtpopuspay rtpjitterbuffer udpsrc wavparse; do
        gst-inspect-1.0 --exists "$element" >/dev/null 2>&1 || return 1
    done
}

has_python_mpd() { # the library of Home Assistant; a distribution's package is not seen by a Python from elsewhere
    python3 -c 'import mpd.asyncio' 2>/dev/null || /usr/bin/python3 -c 'import mpd.asyncio' 2>/dev/null
}

look_for_std() { # look_for_std SYSTEM...
    for system; do
        if has_std "$system" || rustup target add "$(triple_of "$system")" >&2; then continue; fi
        { [ "$system" = armhf ] && rustup component add rust-src >&2; } || # mirrors may lack this rare target
            stop "Rust for $system is missing: run  rustup target add $(triple_of "$system")"
        say "the standard library for $system will be built from source instead"
    done
}

look_for_cross_tools() {
    has apt-get || stop "packages are built on Debian 12, in a container if need be"
    look_for_std windows arm64 armhf
    has "$(gnu_of windows)-gcc" || need "a C compiler for Windows" gcc-mingw-w64-x86-64-posix - - -
    for system in arm64 armhf; do
        links c "$(gnu_of $system)-gcc" || need "a C compiler for $system" "gcc-$(gnu_of $system) libc6-dev-$system-cross" - - -
    done
    has zip || need zip zip - - -
}

look_for_box_tools() {
    has apt-get || stop "the virtual machines are built on Debian 12 for amd64"
    has qemu-system-x86_64 || need QEMU qemu-system-x86 - - -
    # An old keyring does not know Debian 13.
    { has mmdebstrap && [ -e /usr/share/keyrings/debian-archive-trixie-stable.gpg ]; } || need mmdebstrap "mmdebstrap debian-archive-keyring" - - -
    { has mke2fs && has depmod && has cpio; } || need "tools for disk images" "e2fsprogs kmod cpio" - - -
    [ -d "/usr/src/$(apt-cache depends linux-headers-amd64 2>/dev/null | sed -n 's/.*Depends: //p')/include" ] ||
        need "the kernel's headers" linux-headers-amd64 - - -
    has ip || need ip iproute2 - - -
    has lintian || need lintian lintian - - -
    [ "$level" != test-box ] || has zip || need zip zip - - -
}

look() {
    what= apt= dnf= pacman= brew=
    if ! has cc || ! links c cc; then need "a C compiler" "gcc libc6-dev" "gcc glibc-devel" gcc -; fi
    has cmake || need cmake cmake cmake cmake cmake
    has make || need make make make make -
    if [ "$(uname -s)" = Linux ]; then # the sound device, through ALSA
        has pkg-config || need pkg-config pkg-config pkgconf-pkg-config pkgconf -
        pkg-config --exists alsa 2>/dev/null || need "ALSA's headers" libasound2-dev alsa-lib-devel alsa-lib -
    fi
    case $level in test-box | release-check) look_for_box_tools ;; esac
    case $level in
    check-*) look_for_std "${level#check-}" ;;
    packages | release-check) look_for_cross_tools ;;
    lint)
        has shellcheck || need shellcheck shellcheck ShellCheck shellcheck shellcheck
        has cppcheck || need cppcheck cppcheck cppcheck cppcheck cppcheck
        # The packages of distributions are often older.
        { has npm && node -e "process.exit(parseInt(process.versions.node) < $oldest_node ? 1 : 0)"; } ||
            stop "Node.js $oldest_node or newer is needed, with npm: install it from https://nodejs.org"
        ;;
    test) has ffmpeg || need ffmpeg ffmpeg ffmpeg-free ffmpeg ffmpeg ;;
    esac
    case $level in fuzz | test-lan | figures | release-check) ;; *) return 0 ;; esac
    # The fuzz targets link libFuzzer, which is C++; the LAN tests make one network and time namespace for each host.
    case $level in fuzz | release-check) links c++ c++ || need "a C++ compiler" g++ gcc-c++ gcc - ;; esac
    [ "$level" != fuzz ] || return 0
    { has ffmpeg && has ffplay; } || need ffmpeg ffmpeg ffmpeg-free ffmpeg ffmpeg
    if [ "$(uname -s)" = Linux ]; then
        has nft || need nft nftables nftables nftables -
        has ip || need ip iproute2 iproute iproute2 -
        { has unshare && has nsenter && unshare --help 2>&1 | grep -q -- '--time'; } || need "unshare with --time" util-linux util-linux util-linux -
        has mkfs.ext4 || need mkfs.ext4 e2fsprogs e2fsprogs e2fsprogs - # a disk that hangs is a frozen file system
        has ps || need ps procps procps-ng procps-ng -
        has_gstreamer || need "GStreamer with its base and good plugins" \
            "gstreamer1.0-tools gstreamer1.0-plugins-base gstreamer1.0-plugins-good" \
            "gstreamer1 gstreamer1-plugins-base gstreamer1-plugins-good" "gstreamer gst-plugins-base gst-plugins-good" -
        has mpv || need mpv mpv mpv mpv - # plays our station in the interop tests, too
        # The page's tests use it. Ubuntu's is a snap, which does not see their files: there they fail.
        { has chromium && has chromedriver; } || need "Chromium and its driver" \
            "chromium chromium-driver" "chromium chromedriver" chromium -
        # Most of those tests use this if they find it, and then take far less CPU time. Debian has a package.
        has chromium-headless-shell || ! grep -qs '^ID=debian' /etc/os-release ||
            need "Chromium's headless shell" chromium-headless-shell - - -
        # Apps for MPD control our station in the tests of the command line.
        { has mpc && has ncmpcpp && has tmux; } || need "clients for MPD" "mpc ncmpcpp tmux" "mpc ncmpcpp tmux" "mpc ncmpcpp tmux" -
        has mpd || need "MPD, to compare with" mpd mpd mpd -
        has_python_mpd || need "python-mpd2" python3-mpd python3-mpd2 python-mpd2 -
        # They find our station, check its metrics, and set its clock to 1970.
        { has avahi-browse && has avahi-daemon && has dbus-daemon; } || need Avahi "avahi-utils dbus" "avahi-tools dbus-daemon" avahi -
        has vlc || need VLC "vlc-bin vlc-plugin-base" vlc vlc -
        has promtool || need promtool prometheus golang-github-prometheus prometheus -
        { has icecast2 || has icecast; } || need Icecast icecast2 icecast icecast -
        has nginx || need nginx nginx-light nginx nginx - # runs the manual's configuration of a proxy
        has openssl || need openssl openssl openssl openssl - # a server for https
        has faketime || need faketime faketime libfaketime libfaketime -
        # The sound tests play on a sound server of their own.
        { has pulseaudio && has pactl && has parec; } || need pulseaudio "pulseaudio pulseaudio-utils" \
            "pulseaudio pulseaudio-utils" pulseaudio -
        set -- /usr/lib/*/alsa-lib/libasound_module_pcm_pulse.so /usr/lib*/alsa-lib/libasound_module_pcm_pulse.so
        { [ -e "$1" ] || [ -e "${2:-}" ] || [ -e "${3:-}" ]; } || need "ALSA's pulse plugin" libasound2-plugins alsa-plugins-pulseaudio alsa-plugins -
    fi
    [ "$level" != figures ] || { has snapserver && has snapclient; } || need Snapcast "snapserver snapclient" - - -
    [ "$level" != figures ] || has ethtool || need ethtool ethtool ethtool ethtool - # the mock Wi-Fi turns off offloading
    [ "$level" != figures ] || has firefox-esr || need Firefox firefox-esr - - -
    [ "$level" != figures ] || has tc || need tc iproute2 iproute-tc iproute2 -
    [ "$level" != figures ] || has valgrind || need valgrind valgrind valgrind valgrind -
    [ "$level" = release-check ] || return 0
    python3 -m pip --version >/dev/null 2>&1 || need pip python3-pip - - - # fetches the sample files
    python3 -c 'import ensurepip' 2>/dev/null || need "Python's venv" python3-venv - - - # holds schemathesis
    has curl || need curl curl - - -
    # The packages are run, and installed on fresh systems.
    has wine || need wine "wine wine64" - - -
    has qemu-aarch64 || need qemu-user qemu-user - - -
    { has debootstrap && has zstd; } || need debootstrap "debootstrap zstd" - - -
    has systemd-nspawn || need systemd-nspawn systemd-container - - -
    { has buildah && has runc; } || need buildah "buildah runc" - - -
    has docker-compose || need docker-compose docker-compose - - - # validates the compose file
}

hold_back() {
    say "the service $1 stays off;  sudo systemctl unmask $1  lets it run"
    $root systemctl --quiet mask "$1" || true
}

install_with_apt() { # true if apt-get could be run and did its work
    has apt-get || return 1
    if [ "$(id -u)" = 0 ]; then root=
    elif has sudo && sudo -n true 2>/dev/null; then root=sudo
    else return 1; fi
    say "missing: $what; installing$apt"
    log=$(mktemp)
    # Debian starts what it installs. The tests want these programs, and nobody has asked for their services.
    if [ -d /run/systemd/system ]; then
        case $apt in *prometheus*) hold_back prometheus ;; esac
        case "$apt " in *" mpd "*) hold_back mpd ;; esac
        case $apt in *icecast2*) hold_back icecast2 ;; esac
        case $apt in *nginx*) hold_back nginx ;; esac
        case $apt in *snapserver*) hold_back snapserver; hold_back snapclient ;; esac
        case $apt in *avahi*) has avahi-daemon || hold_back avahi-daemon ;; esac
    fi
    # shellcheck disable=SC2086 # a list of words
    if { $root env DEBIAN_FRONTEND=noninteractive apt-get -q update && $root env DEBIAN_FRONTEND=noninteractive \
        apt-get -q -y --no-install-recommends install $apt; } >"$log" 2>&1 </dev/null; then
        rm -f "$log"
        hash -r
        return 0
    fi
    tail -n 5 "$log" >&2
    rm -f "$log"
    return 1
}

how() { # the one command for this system
    if has apt-get; then echo "sudo apt-get install$apt"
    elif has dnf; then echo "sudo dnf install$dnf"
    elif has pacman; then echo "sudo pacman -S --needed$pacman"
    elif [ "$(uname -s)" = Darwin ]; then
        case $what in *compiler* | *make) echo "xcode-select --install${brew:+; brew install$brew}" ;; *) echo "brew install$brew" ;; esac
    else echo "your package manager (Debian calls them$apt)"; fi
}

install_schemathesis() { # into a virtual environment, which keeps a copy of the list that it was made from
    pinned=$(dirname "$0")/api/requirements.txt
    venv=${CARGO_TARGET_DIR:-$(dirname "$0")/../target}/schemathesis
    cmp -s "$pinned" "$venv/requirements.txt" && return
    say "installing schemathesis into $venv"
    python3 -m venv "$venv" && "$venv/bin/pip" install --quiet --requirement "$pinned" >&2 && cp "$pinned" "$venv"
}

install_mdbook() { # into the target folder, unless mdBook 0.5 is on the PATH
    books=${CARGO_TARGET_DIR:-$(dirname "$0")/../target}/mdbook
    case $(PATH=$books/bin:$PATH mdbook --version 2>/dev/null) in "mdbook v0.5."*) return ;; esac
    say "installing mdBook into $books"
    cargo install --locked --debug --root "$books" --no-default-features --features search --version 0.5.4 mdbook >&2
}

is_at_least() { # is_at_least PROGRAM VERSION
    found=$("$1" --version 2>/dev/null | grep -Eo '[0-9]+(\.[0-9]+)+' | head -n 1)
    [ "$(printf '%s\n' "$2" "$found" | sort -V | head -n 1)" = "$2" ]
}

install_checker() { # install_checker PROGRAM VERSION: into the target folder, unless it is on the PATH
    prefix=$target/$1
    if has "$1"; then # make prefers this one
        is_at_least "$1" "$2" || stop "$(command -v "$1") is too old, $2 or newer is needed: update or remove it"
        return
    fi
    if is_at_least "$prefix/bin/$1" "$2"; then return; fi
    say "installing $1 into $prefix"
    if [ "$1" = cargo-deny ]; then # conda-forge may have only an older release
        cargo install --locked --debug --force --root "$prefix" --version "^$2" "$1" >&2
    elif has micromamba; then
        micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$1=$2" >&2
    else
        stop "$1 is missing: put it on the PATH, or install micromamba, which fetches it"
    fi
}

check_rust
case $level in
cargo-deny) install_checker cargo-deny 0.22; exit ;;
actionlint) install_checker actionlint 1.7; exit ;;
esac
[ "$level" != manual ] || { install_mdbook && exit; } || stop "could not install mdBook 0.5: see the messages above"
look
[ -z "$what" ] || { install_with_apt && look; } || true
[ -z "$what" ] || stop "missing: $what; install with:  $(how)"
[ "$level" != lint ] || "$(dirname "$0")/python-env.sh" lint
[ "$level" != release-check ] || "$(dirname "$0")/python-env.sh" home-assistant
case $level in test-lan | test-box | figures | release-check)
    cargo nextest show-config version >/dev/null 2>&1 || cargo install --locked cargo-nextest >&2 ||
        stop "cargo-nextest is missing or too old: install it as https://nexte.st describes" ;;
esac
[ "$level" != release-check ] || install_schemathesis || stop "could not install schemathesis: see the messages above"
