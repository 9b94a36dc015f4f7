# Sourced from the project's root: what the systems are called that lanradio is built for, and where their programs are.
# shellcheck shell=sh

target=${CARGO_TARGET_DIR:-target}
case $target in /*) ;; *) target=$PWD/$target ;; esac
cross=$target/cross
profile=${PACKAGE_PROFILE:-dist} # `release` builds in half the time

triple_of() { # Rust's name
    case $1 in
    windows) echo x86_64-pc-windows-gnu ;;
    macos) echo aarch64-apple-darwin ;;
    amd64) echo x86_64-unknown-linux-gnu ;;
    arm64) echo aarch64-unknown-linux-gnu ;;
    armhf) echo thumbv7neon-unknown-linux-gnueabihf ;; # every Pi from the 2 on has NEON
    *) echo "no system is called $1; there are windows, macos, amd64, arm64 and armhf" >&2; return 2 ;;
    esac
}

gnu_of() { # what the names of its compiler and binutils begin with
    case $1 in
    windows) echo x86_64-w64-mingw32 ;;
    amd64) echo x86_64-linux-gnu ;;
    arm64) echo aarch64-linux-gnu ;;
    armhf) echo arm-linux-gnueabihf ;;
    esac
}

program_of() { # the optimised one
    case $1 in
    amd64) echo "$target/$profile/lanradio" ;;
    windows) echo "$cross/$(triple_of "$1")/$profile/lanradio.exe" ;;
    *) echo "$cross/$(triple_of "$1")/$profile/lanradio" ;;
    esac
}

has_std() { # does the user's toolchain have the standard library for it?
    [ -d "$(rustc --print target-libdir --target "$(triple_of "$1")")" ]
}
