# Sourced by a job that takes hours: runs named steps, skips those that have passed on this commit, and ends with a table.
# shellcheck shell=bash

step_names=()
declare -A step_commands step_results step_seconds

open_checklist() { # open_checklist FOLDER: sets `record`, the folder that has a file for each step that has passed
    checked=$(revision)
    record=$1/$checked
    if [[ $checked = *-modified ]]; then
        echo "There are uncommitted changes, so every step runs and none is remembered." >&2
        rm -rf "$record"
    fi
    mkdir -p "$record"
}

add_step() { # add_step NAME COMMAND...
    step_names+=("$1")
    step_commands[$1]=$(printf '%q ' "${@:2}")
    if [ -s "$record/$1" ]; then
        step_results[$1]='passed earlier'
        step_seconds[$1]=$(<"$record/$1")
    else
        step_results[$1]='not run'
    fi
}

run_checklist() { # runs every step even if an earlier one fails
    local name status=0
    trap print_table EXIT
    # Otherwise a step that catches the signal would count as failed or passed, and the next one would start.
    trap 'exit 130' INT
    trap 'exit 143' TERM
    for name in "${step_names[@]}"; do
        [ "${step_results[$name]}" = 'passed earlier' ] || run_step "$name" || status=1
    done
    return $status
}

run_step() { # run_step NAME
    local began=$SECONDS result=passed
    echo "== $1" >&2
    step_results[$1]=interrupted
    (eval "${step_commands[$1]}") </dev/null || result=FAILED
    if [ "$(revision)" != "$checked" ]; then
        echo "The source changed during this step. Commit or undo the change, and run the check again." >&2
        exit 1
    fi
    step_results[$1]=$result
    step_seconds[$1]=$((SECONDS - began))
    [ $result = passed ] && echo "${step_seconds[$1]}" >"$record/$1"
}

print_table() {
    local name
    printf '\nCommit %s\n%-18s %-15s %7s\n' "$checked" step result seconds
    for name in "${step_names[@]}"; do
        printf '%-18s %-15s %7s\n' "$name" "${step_results[$name]}" "${step_seconds[$name]:--}"
    done
}

revision() {
    local commit changes
    commit=$(git rev-parse HEAD) && changes=$(git status --porcelain) && echo "$commit${changes:+-modified}"
}
