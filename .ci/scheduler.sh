# shellcheck shell=bash
# shellcheck disable=SC2154
# Runs the steps of .ci/run, which sources this file. It reads these variables from there:
#   needs, follows                      the steps that must have passed, or ended, before each step
#   background_steps, exclusive_steps   those that take none of the two places, and those that take both
#   keep_going                          whether steps still start after a failure
#   is_serial                           whether steps run one by one, and show their output at once

steps=() remaining=()
# A step without a state has not started. The others are `running`, `ok`, `FAILED` or `skipped`.
declare -A state_of=() pid_of=() start_of=() times_of=()
free_places=2 total_cpu_seconds=0

# is_in WORD WORD...
is_in() { [[ " ${*:2} " == *" $1 "* ]]; }
clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
heading() { printf '\n=== %s %s ===\n' "$(clock $SECONDS)" "$1"; }

# Sets `steps` to the named steps and those that they need, and `remaining` to those that have not passed. The steps share
# the temporary folder `work`. The caller must not test this function: in a condition, bash ignores `set -e` in the steps.
run_steps() {
    local step each status cpu_seconds
    for step; do
        for each in ${needs[$step]-} "$step"; do is_in "$each" "${steps[@]}" || steps+=("$each"); done
    done
    work=$(mktemp -d)
    trap clean_up EXIT
    # Each step reports its end through this pipe.
    mkfifo "$work/ends"
    exec 3<>"$work/ends"

    start_ready_steps
    while ((${#pid_of[@]} > 0)); do
        read -r -u 3 step status cpu_seconds
        end_step "$step" "$status" $((cpu_seconds))
        if $keep_going || ! is_in FAILED "${state_of[@]}"; then start_ready_steps; else stop_background_steps; fi
    done
    print_summary
    repeat_failures
}

places_of() {
    if $is_serial || is_in "$1" "${exclusive_steps[@]}"; then
        echo 2
    elif is_in "$1" "${background_steps[@]}"; then
        echo 0
    else
        echo 1
    fi
}

is_ready() {
    local other
    for other in ${needs[$1]-} ${follows[$1]-}; do
        if is_in "$other" "${steps[@]}" && [[ ${state_of[$other]-running} == running ]]; then return 1; fi
    done
}

start_ready_steps() {
    local step other places is_queue=false
    for step in "${steps[@]}"; do
        [[ -z ${state_of[$step]-} ]] || continue
        for other in ${needs[$step]-}; do
            [[ ${state_of[$other]-} != FAILED ]] || state_of[$step]=skipped
        done
    done
    for step in "${steps[@]}"; do
        if [[ -n ${state_of[$step]-} ]] || ! is_ready "$step"; then continue; fi
        places=$(places_of "$step")
        # No step overtakes one that waits for a place, because an exclusive step would wait until the end.
        ((places <= free_places)) || is_queue=true
        if ((places == 0)) || ! $is_queue; then start_step "$step" "$places"; fi
    done
}

# Each step has a process group of its own, so that all of it can be ended.
start_step() {
    heading "$1 starts"
    state_of[$1]=running start_of[$1]=$SECONDS free_places=$((free_places - $2))
    set -m
    (
        set +e
        $is_serial || exec >"$work/$1.log" 2>&1
        (($2 > 0)) || renice -n 19 $BASHPID >/dev/null
        TIMEFORMAT=%0U+%0S
        { time call_step "$1" 2>&4 3>&- 4>&-; } 4>&2 2>"$work/$1.time"
        echo "$1 $? $(tail -n 1 "$work/$1.time")" >&3
    ) </dev/null &
    pid_of[$1]=$!
    set +m
}

call_step() { (set -e; "step_$1"); }

# end_step STEP EXIT_CODE CPU_SECONDS
end_step() {
    # A step that was stopped may have ended just before.
    [[ ${state_of[$1]} == running ]] || return 0
    unset "pid_of[$1]"
    free_places=$((free_places + $(places_of "$1")))
    if (($2 == 0)); then state_of[$1]=ok; else state_of[$1]=FAILED; fi
    times_of[$1]=$(printf '%7s' "$(clock "${start_of[$1]}")" "$(clock $((SECONDS - start_of[$1])))" "$(clock "$3")")
    total_cpu_seconds=$((total_cpu_seconds + $3))
    heading "$1: ${state_of[$1]} in $(clock $((SECONDS - start_of[$1]))), with $(clock "$3") of CPU time"
    print_log "$1"
}

print_log() { $is_serial || sed '/^ *Blocking waiting /d' "$work/$1.log"; }

# The other steps run to their end, because they must remove their servers, mounts and networks.
stop_background_steps() {
    local step
    for step in "${!pid_of[@]}"; do
        (($(places_of "$step") == 0)) || continue
        kill -- "-${pid_of[$step]}" 2>/dev/null || true
        unset "pid_of[$step]"
        state_of[$step]=skipped
    done
}

clean_up() {
    local step
    for step in "${!pid_of[@]}"; do kill -- "-${pid_of[$step]}" 2>/dev/null || true; done
    for step in "${!pid_of[@]}"; do
        heading "$step: interrupted"
        print_log "$step" | tail -n 40
    done
    rm -rf "$work"
}

print_summary() {
    local step
    heading summary
    printf '%-7s %7s%7s%7s\n' '' start wall CPU
    for step in "${steps[@]}"; do
        printf '%-7s %21s  %s\n' "${state_of[$step]-skipped}" "${times_of[$step]-}" "$step"
        [[ ${state_of[$step]-} == ok ]] || remaining+=("$step")
    done
    printf '%-7s %14s%7s  %s\n' '' "$(clock $SECONDS)" "$(clock "$total_cpu_seconds")" total
}

# The output of other steps may follow that of a failure, and often only the end of a log is kept.
repeat_failures() {
    local step
    for step in "${remaining[@]}"; do
        if ! $is_serial && [[ ${state_of[$step]-} == FAILED ]]; then
            heading "the end of $step"
            print_log "$step" | tail -n 40
        fi
    done
}
