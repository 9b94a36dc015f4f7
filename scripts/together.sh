# Sourced by test.sh and proof.sh: tests that mostly wait, side by side, as many at a time as the machine carries.
# shellcheck shell=bash

# Ctrl-C: what a script runs in the background does not hear it, and would go on for minutes.
trap 'trap - INT TERM; kill 0' INT

# The command that is told when something fails.
: "${run_by:=make test}"
# Where their logs go.
: "${test_logs:=${CARGO_TARGET_DIR:-target}/test-logs}"

# Tests in files of their own are quick.
quick_tests() {
    for file in tests/*.rs; do printf -- '--test %s ' "$(basename "$file" .rs)"; done
}
# The suites of tests/program wait for it, but for those in which `make proof` judges milliseconds.
waiting_suites() {
    basename -a tests/program/*/ | grep -vxE 'takeover|insync|repair|systems'
}

# Runs a command on what others leave of the cores.
idle=(nice -n 19)
! chrt -i 0 true 2>/dev/null || idle=(chrt -i 0)

# How many tests play at a time. They do so in real time: if there are more than the machine carries, all of them are late. What it
# carries is measured, since a quota or other work leaves less than the number of cores says: a slow core counts to 250 thousand in a
# second, and carries three: some five nodes each, what they encode, and what is judged. No core is asked to carry more.
tests_at_a_time() {
    local cores core thousands most=0
    cores=$(getconf _NPROCESSORS_ONLN 2>/dev/null || echo 1)
    for _ in 1 2 3; do # the best of three: one second in which the machine stalls is not to slow down the whole run
        thousands=$(for ((core = 0; core < cores; core++)); do count_for_a_second & done; wait)
        thousands=$((${thousands//[[:space:]]/+}))
        most=$((thousands > most ? thousands : most))
    done
    local carried=$((most * 3 / 250))
    carried=$((carried > 3 * cores ? 3 * cores : carried))
    echo $((carried < 1 ? 1 : carried))
}
count_for_a_second() { # in thousands, from one tick of the clock to the next: that is the same second for all of them
    local tick=$SECONDS n thousands=0
    while ((SECONDS == tick)); do :; done
    tick=$SECONDS
    while ((SECONDS == tick)); do
        for ((n = 0; n < 1000; n++)); do :; done
        ((++thousands))
    done
    echo "$thousands"
}

together() { # together SUITE...: three tests at a time of each, and as many suites side by side as that makes
    at_a_time=${at_a_time:-$(tests_at_a_time)}
    local lanes=$((at_a_time < 6 ? 1 : at_a_time / 3)) lane name pids=() failed=
    echo "== cargo test --locked --test program: $* ($at_a_time tests at a time)" >&2
    mkdir -p "$test_logs"
    rm -rf "$test_logs"/*.taken
    for ((lane = 0; lane < lanes; lane++)); do
        for name in "$@"; do # each lane takes the next suite that no other one has
            ! mkdir "$test_logs/$name.taken" 2>/dev/null || suite "$name" $((at_a_time / lanes))
        done &
        pids+=($!)
    done
    wait "${pids[@]}"
    for name in "$@"; do
        [ -e "$test_logs/$name.passed" ] || { cat "$test_logs/$name.log" >&2; failed="$failed $name"; }
    done
    [ -z "$failed" ] || { echo "$run_by: failed:$failed" >&2; return 1; }
}

suite() { # suite NAME THREADS: leaves NAME.log, and NAME.passed if it has
    local name=$1 threads=$2 nice=10 log=$test_logs/$1.log
    [ ! -e "$test_logs/$name.passed" ] || return 0
    # Sound cannot wait: not more streams at a time than there are cores, and the others give way to it, as they do to a
    # desktop's sound server.
    [[ $name != sound && $name != insync ]] || nice=0
    [ "$name" != sound ] || [ "$threads" -le 2 ] || threads=2
    if RUST_TEST_THREADS=$threads nice -n "$nice" cargo test --locked --test program "$name::" </dev/null >"$log" 2>&1; then
        touch "$test_logs/$name.passed"
    fi
    grep -E '^test result|SKIPPED' "$log" | sed "s/^/   $name: /" >&2 || true
}
