#!/usr/bin/env bash
# Does it do what it claims, in full counts? Tests in full, a minute of fuzzing each, benches, figures.
# Writes docs/measurements.md, which is to be committed.
# It takes long, so one step that fails does not keep the others from running, and with RESUME=1 those that have passed are not run again.
# A failing test or fuzz target fails it. A goal that was missed does not: figures depend on the machine; it is named.
set -euo pipefail
cd "$(dirname "$0")/.."
# CI: what cannot run here fails instead of being skipped.
export LANRADIO_INTERFACE=lo LANRADIO_PROOF=1 CARGO_TERM_COLOR=never CI=true
export FIGURES_RUNS=${FIGURES_RUNS:-3} FIGURES_SECONDS=${FIGURES_SECONDS:-15}

# What the steps print and measure stays here, for a look when one fails.
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
logs=$target/proof release=$target/release/lanradio
work=$logs/measured
[ -n "${RESUME:-}" ] || rm -rf "$work"
mkdir -p "$work"
echo "$(git rev-parse --short HEAD 2>/dev/null || echo unknown)$(git diff --quiet HEAD -- src 2>/dev/null || echo ' with changes')" >>"$work/commits"

run_by="make proof" test_logs=$work
# shellcheck source=scripts/together.sh
. scripts/together.sh

failures=
step() { # step NAME COMMAND...: leaves NAME.log, the figures in NAME.rows, and NAME.passed if it has
    local name=$1 log=$work/$1.log began=$SECONDS
    shift
    [ ! -e "$work/$name.passed" ] || return 0
    echo "== $*" >&2
    : >"$work/$name.rows"
    if FIGURES_OUT=$work/$name.rows "$@" </dev/null >"$log" 2>&1; then
        touch "$work/$name.passed"
        echo "   $name: $((SECONDS - began)) s" >&2
    else
        tail -n 40 "$log" >&2
        echo "make proof: failed: $* (all of it: $log)" >&2
        failures="$failures $name"
    fi
}

program_step() { # program_step NAME ARGUMENT...: tests of the real program; of a step that has failed, those that have not passed
    local name=$1 before=$work/$1.before
    shift
    touch "$before.log" "$before.rows"
    if [ -e "$work/$name.log" ] && [ ! -e "$work/$name.passed" ]; then
        cat "$work/$name.log" >>"$before.log"
        cat "$work/$name.rows" >>"$before.rows"
    fi
    # shellcheck disable=SC2046 # a list of words
    step "$name" cargo test --locked --test program -- "$@" $(sed -n 's/^test \(.*\) \.\.\. ok$/--skip \1/p' "$before.log")
}

tests_table() { # one line for each test binary, from cargo test's own output; those that were run in parts are added up
    echo '| tests | passed | ignored |'
    echo '|---|---:|---:|'
    awk '
        /^ *Running |^ *Doc-tests / {
            name = $1 == "Doc-tests" ? "documentation" : ($2 == "unittests" ? "beside the code, " $3 : $2)
            if (/\.exe\)$/) name = name ", for Windows under wine"
            if (!(name in passed)) order[++names] = name
        }
        /^test result:/ { passed[name] += $4; ignored[name] += $8; all_passed += $4; all_ignored += $8 }
        END {
            for (n = 1; n <= names; n++) {
                name = order[n]
                if (passed[name] + ignored[name] > 0) printf "| %s | %d | %d |\n", name, passed[name], ignored[name]
            }
            printf "| **all** | **%d** | %d |\n", all_passed, all_ignored
        }' "$work"/*.log
}

fuzz_table() {
    echo '| fuzz target | seconds | inputs | found |'
    echo '|---|---:|---:|---|'
    awk '{ printf "| %s | %d | %d | nothing |\n", $1, $3, $2 }' "$work"/fuzz{-before,-behind,}.rows
}

bench_table() { # criterion puts the time on a line of its own after a long name
    echo '| bench | median time |'
    echo '|---|---:|'
    awk '
        /change:/ { next } # against a run before; what is below it are per cents
        /time: +\[/ && !/%/ {
            name = $0; sub(/ *time:.*/, "", name); if (name == "") name = before
            times = $0; sub(/.*\[/, "", times); split(times, part, " ")
            printf "| %s | %s %s |\n", name, part[3], part[4]
        }
        NF { before = $0 }' "$work/bench.log"
}

bench_us() { # bench_us NAME: its median time in microseconds
    bench_table | awk -F ' *[|] *' -v name="$1" '
        BEGIN { us["ns"] = 0.001; us["µs"] = 1; us["ms"] = 1000; us["s"] = 1000000 }
        $2 == name { split($3, time, " "); printf "%.3g\n", time[1] * us[time[2]] }'
}

row() { # row WHAT VALUE UNIT GOAL NOTE BENCH: a figure that a bench prints; "-" for no goal
    awk -v what="$1" -v value="$2" -v unit="$3" -v goal="$4" -v note="$5" -v bench="$6" 'BEGIN {
        if (value == "") { printf "| %s | not measured | | %s | `cargo bench --bench %s` |\n", what, note, bench; exit }
        verdict = goal == "-" ? "–" : "≤ " goal unit ": " (value + 0 <= goal + 0 ? "met" : "**missed**")
        printf "| %s | **%s%s** | %s | %s | `cargo bench --bench %s` |\n", what, value, unit, verdict, note, bench }'
}

figures_table() {
    echo '| figure | measured: median (least to most of n) | goal | remarks | made by |'
    echo '|---|---|---|---|---|'
    # Of a figure that was made twice, the later one.
    cat "$work"/{takeover-figures,insync,repair,tag,locked-tuning,systems,live,live-hour}{.before,}.rows "$work"/{live-day,loudness,debian,ubuntu,sim}.rows "$work"/figures-*.rows | tac | awk -F '|' '!seen[$2, $6]++' | tac
    # The bench encode_ratio prints: 48000 Hz WAV, 60 s: 620 ms, bare libopus 570 ms, ratio 1.088; ...
    local ratio leads stands simulates clock
    ratio=$(sed -n 's/^48000 Hz WAV.*, ratio \([0-9.]*\);.*/\1/p' "$work/bench.log" | tail -n 1)
    row 'encoding a 48 kHz WAV, times the CPU time of bare libopus' "$ratio" '' 1.15 – encode_ratio
    leads=$(bench_us 'node, 1,000 frames/leading, with an heir that confirms')
    stands=$(bench_us 'node, 1,000 frames/standing by: packet in, heartbeat in, timeout')
    simulates=$(bench_us 'simulator/five hosts, 10 s')
    per_frame() { [ -z "$1" ] || awk -v us="$1" 'BEGIN { printf "%.2f", us / 1000 }'; }
    row 'one step of a node that leads: a frame, every fifth time a heartbeat, with an heir’s answer' "$(per_frame "$leads")" ' µs' 2 – node
    row 'one step of a node that stands by: packet in, every fifth time a heartbeat in, timeout' "$(per_frame "$stands")" ' µs' 2 – node
    clock=$(bench_us 'station clock/probe, answer and map')
    row 'one answer of the leader, through the clock’s filter to a new map' "$clock" ' µs' - – clock
    row 'a second of a sound device’s callbacks: when does a sample leave it?' "$(bench_us 'device clock/a second of callbacks')" ' µs' - – clock
    row 'a frame to the device’s rate, its drift made up for' "$(bench_us 'a frame to 48000 Hz')" ' µs' - '0.02 s of sound' device
    row 'simulator, five hosts: seconds of theirs in one second' \
        "$([ -z "$simulates" ] || awk -v us="$simulates" 'BEGIN { printf "%.0f", 10 * 1000000 / us }')" '' - – node
}

machine() {
    local cpu
    cpu=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
    echo "$(nproc) cores (${cpu:-unknown}), Linux $(uname -r), $(rustc --version | cut -d' ' -f1-2), $(date -u +%Y-%m-%d)," \
        "commit $(sed '1!s/^/resumed at /' "$work/commits" | uniq | paste -sd, | sed 's/,/, /g')"
}

# The first release, whose nodes take part in today's stations, and today's in theirs.
build_released() { # build_released COMMIT
    local source=$logs/released/source
    rm -rf "$source" && mkdir -p "$source"
    git archive "$1" | tar -x -C "$source"
    # Where today's is built afterwards: most of their dependencies are the same.
    (cd "$source" && CARGO_TARGET_DIR=$target "${idle[@]}" cargo build --release --locked) && cp "$release" "$logs/released/lanradio"
}

cargo test --no-run --locked --quiet
# shellcheck disable=SC2046 # a list of words
step test cargo test --locked --lib --bins --test architecture --test files $(quick_tests) -- --skip drifts_by_300_ppm
if [ -z "${LANRADIO_SAMPLES:-}" ]; then
    export LANRADIO_SAMPLES=$work/samples
    step samples-fetch scripts/samples.sh "$LANRADIO_SAMPLES"
fi
step samples cargo test --locked --test files samples -- --ignored --nocapture
step doc cargo test --locked --doc
at_a_time=${at_a_time:-$(tests_at_a_time)}
# Compilers and the simulator know no real time: they take what the suites that wait leave of the cores.
{
    step released-build build_released 6c19b42
    "${idle[@]}" cargo bench --no-run --locked --quiet --bench figures # and with it the optimised program
} &
builds=$!
{
    step sim "${idle[@]}" cargo test --locked --test sim -- --skip repaired_in_time
    "${idle[@]}" scripts/fuzz.sh 0
} &
# shellcheck disable=SC2046 # a list of words
together $(waiting_suites) || failures="$failures suites"
wait "$builds"
{
    step repair-table "${idle[@]}" cargo test --release --locked --test sim repaired_in_time # 75 million frames
    step live-day "${idle[@]}" cargo test --release --locked --test live
    "${idle[@]}" cargo bench --no-run --locked --quiet
} &
LANRADIO_RELEASED=$logs/released/lanradio program_step released --ignored lan::released the_first_release_listens
measured="random_instants buffer_of_100_ms quiet_station tenth_of_all_packets"
# shellcheck disable=SC2086 # a list of words
program_step takeover-figures --test-threads=1 $measured
# The rest, as repair and tune-in, of the program as it is installed.
# shellcheck disable=SC2046,SC2086 # a list of words
LANRADIO_BINARY=$release program_step takeover --test-threads=4 takeover:: $(printf -- '--skip %s ' $measured late_standby)
wait
for name in released-build sim live-day repair-table; do
    [ -e "$work/$name.passed" ] || failures="$failures $name"
done
# The other systems, and all ways to install it. wine gets a network of its own, in which there is only lo.
under_wine() { LANRADIO_PROOF= unshare --net sh -c 'ip link set lo up && exec scripts/cross.sh windows test "$@"' sh "$@"; }
step packages scripts/packages.sh
step wine-build scripts/cross.sh windows test --no-run --lib --test sim
step wine-unit under_wine --lib
step wine-sim under_wine --test sim
step cargo-install tests/installed/cargo.sh
step debian tests/installed/deb.sh debian
step ubuntu tests/installed/deb.sh ubuntu
program_step systems --ignored --test-threads=1 systems::
# From here on CPU time is measured: each step has the machine to itself.
LANRADIO_BINARY=$release program_step insync insync::
program_step live --include-ignored --test-threads=1 microphone:: in_a_browser::
program_step live-hour --ignored drifting::
LANRADIO_BINARY=$release program_step copy late_standby # three minutes are encoded and copied in three seconds
# What is measured in milliseconds waits until it is alone by itself.
LANRADIO_BINARY=$release program_step repair --test-threads=4 repair::
LANRADIO_BINARY=$release program_step tag what_the_tag_costs
LANRADIO_LOCKED=1 LANRADIO_BINARY=$release program_step locked-tuning comes_in_the_middle
# All hosts have the passphrase here, so none is a guest or a stranger: those are in the suite friends.
LANRADIO_LOCKED=1 LANRADIO_PROOF= LANRADIO_BINARY=$release program_step locked --test-threads=4 takeover:: --skip guests_look --skip strangers::
# 10⁸ inputs for what stands before the key, and as many for the parsers behind it. Whole nodes are too slow for that.
FUZZ_REPORT=$work/fuzz-before.rows FUZZ_RUNS=25000000 step fuzz-before scripts/fuzz.sh 3600 gate signature directory mdns
FUZZ_REPORT=$work/fuzz-behind.rows FUZZ_RUNS=25000000 step fuzz-behind scripts/fuzz.sh 3600 media control rtcp block
FUZZ_REPORT=$work/fuzz.rows step fuzz scripts/fuzz.sh "${FUZZ_SECONDS:-60}" player foreign plan node http mpd
step bench cargo bench --locked
step loudness cargo bench --locked --bench encode_ratio -- --loudness
figures=(cargo bench --locked --bench figures --)
step figures-1 "${figures[@]}" steady wav mp3 memory
step figures-3 "${figures[@]}" queue &
[ -e "$work/figures-3.passed" ] || sleep 150 # it measures its second minute, and then waits for eight
step figures-2 "${figures[@]}" hour
wait
[ -e "$work/figures-3.passed" ] || failures="$failures figures-3"
step figures-4 "${figures[@]}" commands
step figures-5 "${figures[@]}" device trx snapcast
[ -z "$failures" ] || { echo "make proof: failed:$failures (RESUME=1 make proof runs only these again)" >&2; exit 1; }

figures_table >"$work/table"
{
    cat <<'END'
# Measurements

`make proof` makes this page: all tests in full counts, fuzzing, benches, and the figures, on one machine.
The last column makes a single figure.

- CPU is in per cent of one core, over runs on the loopback interface; memory is the peak of what was resident.
- Takeovers and repairs happen between hosts in network namespaces. Beside the takeovers, other work runs at idle priority.
- snapcast and trx have rows of their own. What the remarks say of others was measured in the same way, on another day.
  keepalived (VRRP) and etcd are how one takes over by other means.
- To wake up and to decode costs more on one machine than on another. The row called *floor* is what no program can beat on this one.

END
    echo "Measured on $(machine). CPU and memory: runs of $FIGURES_SECONDS s."
    echo
    cat "$work/table"
    echo
    echo '## Tests'
    echo
    tests_table
    if [ -f "$work/fuzz.rows" ]; then
        echo
        echo '## Fuzzing'
        echo
        fuzz_table
    fi
    echo
    echo '## Benches'
    echo
    bench_table
} >"$work/page"
cp "$work/page" docs/measurements.md
echo "make proof: wrote docs/measurements.md, $((SECONDS / 60)) min"
if grep -nE 'missed|not measured' "$work/table"; then echo "make proof: these goals were missed or not measured (see above)"; fi
