#!/bin/bash
# The program of lanradio-airplay.service: pipes shairport-sync into `lanradio send`. Its argument is the path of lanradio.
set -euo pipefail
lanradio=$1

if ! command -v shairport-sync >/dev/null; then
    echo "shairport-sync is not installed; run: sudo apt install shairport-sync && sudo systemctl start lanradio-airplay" >&2
    exit 69
fi

# /etc/lanradio.conf also describes this box's room, music and ports, which belong to the other services.
# An empty value in the user's settings file restores the default.
export XDG_CONFIG_HOME=$RUNTIME_DIRECTORY
printf '%s =\n' resident listen library fallback loop shuffle replace mpd http events input live-format live-idle live-rate live-threshold \
    >"$XDG_CONFIG_HOME/lanradio.conf"

# Whether the section `general` of shairport-sync's settings has a password. Comments and the sections of other services do not count.
has_password() {
    local text='"(\\.|[^"\\])*"' comment='(//|#)[^\n]*|/\*([^*]|\*+[^*/])*\*+/' is='\s*[=:]\s*'
    LC_ALL=C sed -z -E "s,($text)|$comment,\1,g" "$CREDENTIALS_DIRECTORY/shairport-sync.conf" |
        LC_ALL=C grep -z -E "\bgeneral$is\{([^}\"]|$text)*\bpassword$is\"[^\"]" >/dev/null
}

if [ "${AIRPLAY_OPEN:-}" != yes ] && "$lanradio" key show &>/dev/null && ! has_password; then
    cat >&2 <<'END'
This site has a passphrase, but anybody on the network could play through AirPlay. Do one of these:
- write  password = "WORD";  in the section general of /etc/shairport-sync.conf
- to keep the speaker open, write  AIRPLAY_OPEN=yes  in /etc/default/lanradio-airplay
Then run: sudo systemctl restart lanradio-airplay
END
    exit 78
fi

# A pipeline would wait for both of its programs. Here lanradio becomes the main process: if it ends, systemd ends shairport-sync,
# and if shairport-sync ends, lanradio reaches the end of its input.
exec < <(exec shairport-sync --configfile "$CREDENTIALS_DIRECTORY/shairport-sync.conf" --output stdout)
systemd-notify --ready

# lanradio starts with the first sound. At boot it could otherwise found an empty station.
frame_bytes=8 # one frame of 32-bit stereo, or two of 16-bit stereo
if [ "$(head --bytes "$frame_bytes" | wc --bytes)" != "$frame_bytes" ]; then
    echo "shairport-sync has ended; if that repeats, check its messages above and /etc/shairport-sync.conf" >&2
    exit 1
fi
exec "$lanradio" send --live - --page off
