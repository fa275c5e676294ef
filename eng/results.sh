# shellcheck shell=bash disable=SC2154 # root is set by ./test
# Counts the results of ./test. Each step leaves files in $results, so that it can run in the background.

results=$root/artifacts/results
passed=0 failed=0 skipped=0
summary=() project_logs=() omissions=()

# record NAME PASSED FAILED SKIPPED NOTE
record() {
    passed=$((passed + $2)) failed=$((failed + $3)) skipped=$((skipped + $4))
    summary+=("$(printf '%-32s %5d passed %4d failed %4d skipped  %s' "$1" "$2" "$3" "$4" "$5")")
}

# announce TEXT: with the time since the start of the run.
announce() { say "$(printf '%2d:%02d' $((SECONDS / 60)) $((SECONDS % 60))) $1"; }

# step NAME COMMAND...: keeps the output, the exit status and the seconds of a command, and shows its result.
step() {
    local name=$1 started=$SECONDS status outcome
    announce "$name begins"
    rm -f "$results/$name.status"
    # Not in a condition, where the command would continue after its own errors.
    set +e
    (set -e && "${@:2}") >"$results/$name.log" 2>&1 </dev/null
    status=$?
    set -e
    echo "$status $((SECONDS - started))" >"$results/$name.status"
    outcome="ended after $((SECONDS - started)) s"
    [ $status -eq 0 ] || outcome+=", FAILED (artifacts/results/$name.log)"
    announce "$name $outcome"
}

# beside COMMAND...: runs it in the background, where it would otherwise ignore Ctrl-C.
beside() { (trap - INT QUIT && "$@") & }

# in_parallel LIMIT COMMAND ARGUMENT...: runs the command for each argument, in their order.
in_parallel() (
    local argument
    for argument in "${@:3}"; do
        # A step's result is in its files.
        while [ "$(jobs -pr | wc -l)" -ge "$1" ]; do wait -n || true; done
        beside "$2" "$argument"
    done
    wait
)

show_failure() {
    say "$1 failed; its output:"
    tail -n "${SWARM_TEST_LINES:-150}" "$results/$1.log" >&2
}

# judge_check NAME: a step that counts as one test.
judge_check() {
    local status seconds
    read -r status seconds <"$results/$1.status"
    record "$1" $((status == 0)) $((status != 0)) 0 "$seconds s"
    [ "$status" -eq 0 ] || show_failure "$1"
}

# counted NAME OUTCOME: prints a number of the runner's summary, which a runner that died has not written.
counted() { awk -v outcome="  $2:" 'index($0, outcome) == 1 { count = $2 } END { print count + 0 }' "$results/$1.log"; }

# judge_project NAME: a step that ran a test project.
judge_project() {
    local status seconds bad note
    read -r status seconds <"$results/$1.status"
    project_logs+=("$results/$1.log")
    bad=$(counted "$1" failed) note="$seconds s"
    if [ "$(counted "$1" total)" -eq 0 ]; then
        bad=1 note+=": no test ran, or the runner was ended (exit $status)"
    elif [ "$status" -ne 0 ] && [ "$bad" -eq 0 ]; then
        bad=1 note+=": the run broke off (exit $status)"
    fi
    record "$1" "$(counted "$1" succeeded)" "$bad" "$(counted "$1" skipped)" "$note"
    [ "$bad" -eq 0 ] || show_failure "$1"
}

# The output of an early failure may be far above, or cut off.
show_failed_tests() {
    printf '\nFailed:\n'
    grep -h -A 6 '^failed ' /dev/null "${project_logs[@]}" | cut -c 1-300 | sed -n 1,80p || true
}

show_skip_reasons() {
    printf '\nSkipped:\n'
    awk '/^skipped / && getline' "${project_logs[@]}" | sort | uniq -c | sort -rn
}

# Prints the table and the last line. Fails unless something passed and nothing failed.
conclude() {
    local last="$passed passed, $failed failed"
    [ "$skipped" -eq 0 ] || last+=", $skipped skipped"
    printf '\n'
    printf '%s\n' "${summary[@]}"
    [ "$failed" -eq 0 ] || show_failed_tests
    [ "$skipped" -eq 0 ] || show_skip_reasons
    [ ${#omissions[@]} -eq 0 ] || printf '%s\n' '' 'Left out:' "${omissions[@]/#/  }"
    printf '\n%s\n' "$last"
    [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}
