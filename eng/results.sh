# shellcheck shell=bash disable=SC2154 # root is set by ./test
# Counts the results of ./test. Each step leaves files in $results, so that it can run in the background.

results=$root/artifacts/results
passed=0 failed=0 skipped=0
summary=() reports=() omissions=()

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
    rm -f "$results/$name".{trx,status}
    # Not in a condition, where the command would continue after its own errors.
    set +e
    (set -e && "${@:2}") >"$results/$name.log" 2>&1 </dev/null
    status=$?
    set -e
    echo "$status $((SECONDS - started))" >"$results/$name.status"
    outcome="ended after $((SECONDS - started)) s"
    if [ -e "$results/$name.trx" ]; then
        outcome+=": $(counter "$name" passed) passed, $(counter "$name" failed) failed"
        outcome+=", $(($(counter "$name" total) - $(counter "$name" executed))) skipped"
    fi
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
    grep -vE '^ *Passed ' "$results/$1.log" | tail -n "${SWARM_TEST_LINES:-150}" >&2 || true
}

# judge_check NAME: a step that counts as one test.
judge_check() {
    local status seconds
    read -r status seconds <"$results/$1.status"
    record "$1" $((status == 0)) $((status != 0)) 0 "$seconds s"
    [ "$status" -eq 0 ] || show_failure "$1"
}

# counter NAME COUNTER: reads the <Counters/> element of a trx file, which is absent if the test host died early.
counter() { sed -n "s/.*<Counters[^>]* $2=\"\([0-9]*\)\".*/\1/p" "$results/$1.trx" 2>/dev/null | grep -m 1 . || echo 0; }

# judge_project NAME MAY_SKIP: a step that ran a test project.
judge_project() {
    local status seconds total left_out bad note
    read -r status seconds <"$results/$1.status"
    [ ! -s "$results/$1.trx" ] || reports+=("$results/$1.trx")
    total=$(counter "$1" total) note="$seconds s"
    left_out=$((total - $(counter "$1" executed))) bad=$(($(counter "$1" failed) + $(counter "$1" error)))
    if [ "$total" -eq 0 ]; then
        bad=1 note+=": no test ran (exit $status)"
    elif [ "$status" -ne 0 ] && [ "$bad" -eq 0 ]; then
        bad=1 note+=": the run broke off (exit $status)"
    elif [ "$left_out" -gt 0 ] && [ "$2" = no ]; then
        bad=$((bad + left_out)) left_out=0 note+=": a test that skips itself fails in CI"
    fi
    record "$1" "$(counter "$1" passed)" "$bad" "$left_out" "$note"
    [ "$bad" -eq 0 ] || show_failure "$1"
}

show_slowest_classes() {
    [ ${#reports[@]} -gt 0 ] || return 0
    printf '\nThe slowest classes:\n'
    LC_ALL=C sed -nE 's/.*<UnitTestResult .* testName="([[:alnum:]_.+]+)\.[^.]\w*["(&].* duration="([0-9:.]+)".*/\1:\2/p' "${reports[@]}" |
        LC_ALL=C awk -F: '{ sum[$1] += $2 * 3600 + $3 * 60 + $4 } END { for (class in sum) printf "%7d s  %s\n", sum[class], class }' |
        sort -rn | sed -n 1,20p
}

# The output of an early failure may be far above, or cut off.
show_failed_tests() {
    [ ${#reports[@]} -gt 0 ] || return 0
    printf '\nFailed:\n'
    awk '/<UnitTestResult .*outcome="Failed"/ { sub(/.* testName="/, ""); sub(/".*/, ""); print "  " $0; failed = 1; next }
        failed && sub(/.*<Message>/, "") { failed = 0; lines = 8 }
        lines > 0 { lines = sub(/<\/Message>.*/, "") ? 0 : lines - 1; print "      " $0 }' "${reports[@]}" | cut -c 1-300 | sed -n 1,80p
}

show_skip_reasons() {
    printf '\nSkipped:\n'
    sed -n '/<UnitTestResult .*outcome="NotExecuted"/,/<\/UnitTestResult>/s/.*<Message>\(.*\)<\/Message>.*/\1/p' "${reports[@]}" |
        sort | uniq -c | sort -rn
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
