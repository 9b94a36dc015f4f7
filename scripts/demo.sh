#!/usr/bin/env bash
# One sender and three listeners on this machine's loopback interface. The sender is killed in mid-song, and a listener takes over.
# Two listeners record to WAV files in demo-out/; the third plays on the speakers, if there are any.
# Nothing leaves this machine. Works without a terminal, too.
set -euo pipefail
cd "$(dirname "$0")/.."

music=assets/demo.ogg
music_frames=1536
out=demo-out
group=239.255.$((RANDOM % 256)).$((1 + RANDOM % 254)):$((20000 + 2 * (RANDOM % 10000)))
bound=120 # seconds for half a minute of music: longer means that something hangs
listeners=(listener-1 listener-2 speakers)
pids=()

main() {
    echo "Building lanradio (the first time this takes several minutes) ..."
    cargo build --locked --bin lanradio </dev/null
    lanradio=${CARGO_TARGET_DIR:-target}/debug/lanradio
    trap stop EXIT
    trap 'echo; echo "Stopped."; exit 130' INT TERM HUP
    mkdir -p $out
    rm -f $out/listener-*.wav $out/*.jsonl $out/*.log
    touch $out/speakers.log

    echo
    echo "Three listeners tune in to $group on the loopback interface; then a sender goes on air there."
    echo "Two of them record, the third one plays on the speakers, if there are any."
    echo "Halfway through the song, the sender is killed. The music should play on without a gap."
    echo
    for i in 1 2; do
        "$lanradio" listen --once --timeout 30s --interface lo --group "$group" --name "listener-$i" \
            --output file:$out/listener-$i.wav --events $out/listener-$i.jsonl </dev/null 2> >(label $i) &
        pids+=($!)
    done
    # Without a device it waits for one until the programme ends; what it says about that stays in its log.
    "$lanradio" listen --once --timeout 30s --interface lo --group "$group" --name speakers \
        --events $out/speakers.jsonl </dev/null 2>$out/speakers.log &
    pids+=($!)
    for log in "${listeners[@]}"; do await_line $out/$log.log; done
    "$lanradio" send --interface lo --group "$group" --name sender --events $out/sender.jsonl $music </dev/null &
    pids+=($!)

    kill_sender
    await_all
    sleep 0.2 # the last lines of the listeners
    summary
}

# Waits until a listener has said where it listens.
await_line() {
    local tries=0
    until grep -q "lanradio: running on" "$1" 2>/dev/null; do
        tries=$((tries + 1))
        [ $tries -lt 100 ] || { echo "A listener does not start; see $1." >&2; exit 1; }
        sleep 0.1
    done
}

# Passes a listener's lines on, each with its name; on a terminal first wipes the sender's live line, which then redraws.
label() {
    trap '' INT
    local wipe=
    [ ! -t 2 ] || wipe=$'\r\e[K'
    while IFS= read -r line; do
        printf '%s\n' "$line" >>$out/listener-"$1".log
        printf '%slistener %s: %s\n' "$wipe" "$1" "$line" >&2
    done
}

# Kills the sender as a power cut would, once half of the song has played and a listener has a copy of the rest.
kill_sender() {
    local sender=${pids[3]} deadline=$((SECONDS + bound)) received=0
    until [ "${received:-0}" -ge $((music_frames / 2)) ] && grep -qs '"event":"safe"' $out/sender.jsonl; do
        if ! kill -0 "$sender" 2>/dev/null || [ $SECONDS -ge $deadline ]; then
            echo "The demo failed before the takeover. See the messages above, and $out/*.log." >&2
            exit 1
        fi
        sleep 0.2
        received=$(counter $out/listener-1.jsonl received)
    done
    printf '\n\n%s\n\n' ">>> The song has been copied. Killing the sender with kill -9 ..."
    { kill -9 "$sender" && wait "$sender"; } 2>/dev/null || true
    unset 'pids[3]'
}

await_all() {
    local deadline=$((SECONDS + bound)) pid
    for pid in "${pids[@]}"; do
        while kill -0 "$pid" 2>/dev/null; do
            [ $SECONDS -lt $deadline ] || { echo "The demo should have ended long ago; giving up. See $out/*.log." >&2; exit 1; }
            sleep 0.2
        done
    done
}

stop() {
    local pid
    for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
}

# One number out of the last statistics that a listener wrote.
counter() {
    sed -n "/\"event\":\"stats\"/s/.*\"$2\":\([0-9]*\).*/\1/p" "$1" 2>/dev/null | tail -n 1 || true
}

# Says which listener took over. Fails if none did.
report_takeover() {
    local name frame status=1
    for name in "${listeners[@]}"; do
        frame=$(sed -n '/"event":"took_over"/s/.*"frame":\([0-9]*\).*/\1/p' "$out/$name.jsonl" | tail -n 1)
        [ -n "$frame" ] || continue
        echo "The sender was killed, and \"$name\" took over $((frame / 50)) s into the song."
        status=0
    done
    [ $status = 0 ] || echo "The sender was killed, and no listener took over."
    return $status
}

summary() {
    local ok=true i code wav
    echo
    report_takeover || ok=false
    echo
    echo "What the listeners got"
    echo "                 seconds   frames received       lost       gaps   file"
    for i in 1 2; do
        code=0
        wait "${pids[i - 1]}" || code=$?
        wav=$out/listener-$i.wav
        local received lost concealed centis
        received=$(counter $out/listener-$i.jsonl received)
        lost=$(counter $out/listener-$i.jsonl lost)
        concealed=$(counter $out/listener-$i.jsonl concealed)
        if [ $code -ne 0 ] || [ "${received:-0}" -eq 0 ] || [ ! -s $wav ]; then
            echo "  listener $i failed (exit code $code); its messages are in $out/listener-$i.log"
            ok=false
            continue
        fi
        centis=$((($(wc -c <$wav) - 44) / 1920)) # 192,000 bytes are a second
        printf '  listener %s   %5d.%02d %17d %10d %10d   %s\n' $i $((centis / 100)) $((centis % 100)) \
            "$received" "${lost:-0}" "${concealed:-0}" $wav
        if [ "${lost:-0}" -ne 0 ] || [ $((centis / 2)) -ne $music_frames ]; then
            echo "  listener $i missed a part of the song, which has $music_frames frames"
            ok=false
        fi
    done
    echo
    if ! $ok; then
        echo "The demo failed."
        exit 1
    fi
    if grep -q '"event":"device".*"state":"opened"' $out/speakers.jsonl; then
        echo "You heard it on the device $(sed -n 's/.*"event":"device".*"name":"\([^"]*\)".*/\1/p' $out/speakers.jsonl | tail -n 1)."
    else
        echo "No sound device plays here, so nothing was heard; the files hold it."
    fi
    if cmp -s $out/listener-1.wav $out/listener-2.wav; then
        echo "Both files are identical, to the last sample. Play one of them: the takeover is in the middle."
    elif [ "$(counter $out/listener-1.jsonl concealed)$(counter $out/listener-2.jsonl concealed)" = 00 ]; then
        echo "The files differ although no frame was missing: that is a bug."
        exit 1
    else
        echo "The files differ where frames came too late (gaps) on this busy machine."
    fi
    echo "A frame is 20 ms of sound. Lost: it never came. Gap: it came too late or not at all, and silence was played."
}

main
