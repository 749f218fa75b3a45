# shellcheck shell=bash
# `./dev test`: its tiers, what each one runs, and how that is counted. Part of ./dev, which builds.

passed=0
failed=0
not_run=()
stored_options=()
fuzzes_long=
fuzz_preset=fuzz-short

# The tiers in labs mostly wait, so those that only compute run beside them. The fuzzers come last:
# they get their time by the clock, and need the processors for themselves.
lab_tiers=(netns compat dashboards package rack nodes)
computing_tiers=(scenarios tidy unit sim sanitizers mutants model)
all_tiers=("${lab_tiers[@]}" "${computing_tiers[@]}" fuzz)

# The sections of packaging/packages.txt that a tier needs.
sections_of() {
    [[ $1 == model ]] || echo build programs
    case $1 in
        tidy) echo format tidy javascript ;;
        netns) echo lab guests bmc ceph netns ;;
        compat) echo lab guests ;;
        dashboards) echo lab guests prometheus browser javascript cockpit ;;
        rack) echo lab guests bmc rack ;;
        package) echo package package-checks ;;
        nodes) echo lab guests bmc rack nodes package ;;
        arm64) echo lab arm64 ;;
        threads) echo lab guests bmc ceph netns ;;
        model | fuzz) echo "$1" ;;
    esac
}

ensure_tiers() {
    local tier
    ensure "$(for tier; do sections_of "$tier"; done | xargs)"
}

# note_failures PATTERN LOG: the run ends with these lines, since a CI may keep only a log's end.
# The line after a failure gives its reason.
note_failures() {
    grep -E -A 1 --no-group-separator "$1" "$2" | head -n 20 | cut -c -300 \
        >>"$logs/failures.log" || true
}

# count NAME COMMAND...: one check, its words shown only when it fails.
count() {
    local name=$1 log=$logs/${1//[ \/]/-}.log
    shift
    if "$@" >"$log" 2>&1; then
        passed=$((passed + 1))
        echo "  ok      $name"
    else
        failed=$((failed + 1))
        tail -n 100 "$log"
        echo "  FAILED  $name (${log#"$root"/})" | tee -a "$logs/failures.log"
    fi
}

ctest_one() { ctest --test-dir "$build" --output-on-failure --no-tests=error -R "^$1\$"; }

tier_tidy() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    count "format" format --check
    local name
    for name in style_is_checked style_holds walls_hold purity_is_checked core_is_pure \
        dev_waits_for_apt limits_are_true week_judge_sees \
        scripts_are_checked scripts_are_clean hook_is_installed units_start_in_one_order \
        names_keep_their_meaning results_are_stored benches_judge_rightly torture_judges_growth \
        torture_judges_see torture_judges_services ceph_agents_read_maps docs_name_real_files; do
        count "$name" ctest_one "$name"
    done
    count "files compile alone" \
        /usr/bin/python3 tests/results/stored.py alone "${stored_options[@]}"
    count "clang-tidy" /usr/bin/python3 tests/results/stored.py clang-tidy "${stored_options[@]}"
}

tier_unit() {
    build_quietly unit || { failed=$((failed + 1)) && return; }
    local log=$logs/unit.log good bad ended=0
    ctest --test-dir "$build" --no-tests=error -V -L unit -j "$(nproc)" >"$log" 2>&1 ||
        ended=$?
    good=$(count_cases passed "$log")
    bad=$(count_cases failed "$log")
    # A run that crashed has no summary, or none that tells of the crash.
    if [[ $ended -ne 0 && $bad -eq 0 ]]; then bad=1; fi
    [[ $bad -eq 0 ]] || tail -n 100 "$log"
    [[ $bad -eq 0 ]] || note_failures 'ERROR|\*\*\*' "$log"
    passed=$((passed + good))
    failed=$((failed + bad))
}

# count_cases passed|failed LOG: what doctest's closing lines say, all processes together.
count_cases() {
    sed -nE "s/.*test cases: .* ([0-9]+) $1.*/\\1/p" "$2" |
        awk '{ all += $1 } END { print all + 0 }'
}

# One fuzz target: its corpus, then mutations of it. The short run has a fixed seed and forgets its
# inputs, so that it repeats; the long one draws a seed, and builds on the last long run.
fuzz_one() {
    local target=$1 name=${1##*/fuzz_}
    local found=$build/fuzz/corpus/$name artifacts=$build/fuzz/artifacts/$name/
    local options=(-runs=10000000 -max_total_time="${FUZZ_SECONDS-180}")
    if [[ -z $fuzzes_long ]]; then
        options=(-seed=1 -reload=0 -max_total_time="${FUZZ_SECONDS-2}")  # it ends a second later
        found=$build/fuzz/scratch/$name
        rm -rf "$found"
    fi
    mkdir -p "$found" "$artifacts"
    # libFuzzer reads the whole corpus before it looks at the clock. Naming each new function
    # would take most of a short run.
    "$target" "${options[@]}" -timeout=60 -rss_limit_mb=4096 -print_final_stats=1 -print_funcs=0 \
        -artifact_prefix="$artifacts" "$found" "tests/fuzz/corpus/$name"
}

# All targets, as many at once as there are processors. A line for each, and why where one failed.
tier_fuzz() {
    build_quietly "$fuzz_preset" || { failed=$((failed + 1)) && return; }
    local target name ended begun=0 targets=()
    for name in tests/fuzz/*.cpp; do
        targets+=("$build/$fuzz_preset/bin/fuzz_$(basename "$name" .cpp)")
    done
    rm -f "$logs"/fuzz_*.ended
    for target in "${targets[@]}"; do
        if ((++begun > $(nproc))); then wait -n || true; fi
        (
            ended=0
            fuzz_one "$target" >"$logs/${target##*/}.run" 2>&1 || ended=$?
            echo $ended >"$logs/${target##*/}.ended"
        ) &
    done
    wait
    for target in "${targets[@]}"; do
        name=${target##*/}
        count "$name" ended_well "$name"
        [[ -z $fuzzes_long ]] ||
            awk '/^Done [0-9]+ runs/ { print "          " $2 " executions in " $5 " s" }' \
                "$logs/$name.run"
    done
}

# The words of a fuzz target that has run, and whether it ended as it should.
ended_well() { tail -n 100 "$logs/$1.run" && [[ $(cat "$logs/$1.ended") == 0 ]]; }

# The simulator prints a line per scenario, and why where one did not hold.
tier_scenarios() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    local log=$logs/scenarios.log ended=0
    "$build/bin/inquest-sim" run tests/scenarios/*/ tests/seeds/*.timeline >"$log" 2>&1 || ended=$?
    passed=$((passed + $(grep -c '^ok ' "$log" || true)))
    failed=$((failed + $(grep -c '^FAILED ' "$log" || true)))
    grep -E '^vacuous today' "$log" || true
    [[ $ended -eq 0 ]] && return
    tail -n 200 "$log"
    note_failures '^FAILED' "$log"
    # A bad file runs nothing, and says so.
    if ! grep -q '^FAILED ' "$log"; then failed=$((failed + 1)); fi
}

swarm() {
    local program=$1
    shift
    "$program" swarm --keep "$build/found" "$@"
}

# trace NAME PROGRAM AUTHENTICATION: the logs of the first seeds; none where the run fails.
trace() {
    swarm "$2" --seeds 24 --from 1 --authenticate "$3" --trace >"$logs/trace-$1" \
        2>"$logs/trace-$1.errors" || rm "$logs/trace-$1"
}

# Two runs of the same seeds must be the same to the byte.
same_trace() {
    cat "$logs"/trace-{first,"$1"}.errors
    [[ -s $logs/trace-first ]] && cmp "$logs"/trace-{first,"$1"}
}

tier_sim() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    local seeds=${SIM_SEEDS-300}
    trace first "$build/bin/inquest-sim" every
    trace second "$build/bin/inquest-sim" every
    trace sampled "$build/bin/inquest-sim" sampled
    count "swarm of $seeds seeds" swarm "$build/bin/inquest-sim" --seeds "$seeds" --jobs "$(nproc)"
    tail -n 3 "$logs/swarm-of-$seeds-seeds.log"
    count "40 nodes" "$build/bin/inquest-sim" --authenticate sampled run tests/sim/forty.timeline
    count "30 short days stay bounded" \
        "$build/bin/inquest-sim" --authenticate sampled soak tests/sim/day.timeline --skip-idle
    count "200 nodes in cells" "$build/bin/inquest-sim" cells --nodes 200
    count "cells decide as a full mesh" "$build/bin/inquest-sim" cells --compare 80
    count "two runs of a seed are the same" same_trace second
    count "the same with authentication sampled" same_trace sampled
}

# take_count LOG ENDED NAME: adds what a runner's closing line `N passed, M failed` says.
take_count() {
    local closing
    [[ $2 -eq 0 ]] || note_failures '^ *FAIL|SURVIVED' "$1"
    closing=$(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$1" | tail -n 1 || true)
    if [[ -z $closing || $2 -ne 0 && $closing == *" 0 failed" ]]; then
        failed=$((failed + 1))
        echo "  FAILED  $3 ended with $2 and without a true count"
    fi
    [[ -n $closing ]] || return 0
    passed=$((passed + ${closing%% *}))
    closing=${closing#*, }
    failed=$((failed + ${closing%% *}))
}

# runner NAME SCRIPT ARGUMENT...: a Python program that ends with `N passed, M failed`.
runner() {
    local log=$logs/$1.log ended=0
    shift
    /usr/bin/python3 "$@" 2>&1 | tee "$log" |
        grep --line-buffered -vE '^[0-9]+ passed, [0-9]+ failed$' || ended=${PIPESTATUS[0]}
    take_count "$log" "$ended" "$1"
}

tier_mutants() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    runner mutants tests/results/stored.py mutants "${stored_options[@]}"
}

tier_sanitizers() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    runner sanitizers tests/results/stored.py sanitizers "${stored_options[@]}"
}

tier_model() { runner model tests/results/stored.py model "${stored_options[@]}"; }

tier_netns() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    runner netns tests/netns/run.py
}

tier_compat() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    PYTHONPATH=tests/netns runner compat tests/compat/releases.py
}

# The page in a browser, the alerts and dashboards with samples, and then all of them beside a lab.
tier_dashboards() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    count "alerts, rules and dashboards" tests/dashboards/run
    local log=$logs/page.log ended=0
    tests/web/run --quick >"$log" 2>&1 || ended=$?
    grep -E '^FAIL' "$log" || true
    take_count "$log" "$ended" tests/web/run
    runner story tests/dashboards/story.py
    runner cockpit tests/cockpit/run.py --quick
}

tier_rack() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    runner rack tests/rack/command.py test --smoke
}

tier_package() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    count "building the packages" ./dev package
    # shellcheck disable=SC2034  # build_packages reads it
    [[ ! -e $build/packages/Release ]] || has_packages=yes
    runner package-checks tests/package/checks.py
}

tier_nodes() {
    build_packages || { failed=$((failed + 1)) && return; }
    runner nodes tests/nodes/scenes.py test --smoke
}

tier_arm64() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    count "building the arm64 packages" ./dev package --arch arm64
    count "an arm64 witness votes" /usr/bin/python3 tests/netns/arm64_witness.py
}

tier_threads() {
    build_quietly programs || { failed=$((failed + 1)) && return; }
    build_quietly threads || { failed=$((failed + 1)) && return; }
    runner threads tests/netns/threads.py
}

# Why a tier cannot run on this machine; nothing where it can.
obstacle() {
    [[ $1 =~ ^(netns|compat|dashboards|nodes|arm64|threads)$ ]] || return 0
    [[ $1 != nodes || -c /dev/net/tun ]] || echo "this machine has no /dev/net/tun"
    [[ $EUID -eq 0 ]] || echo "network namespaces need root: use sudo ./dev test $1"
    [[ $EUID -ne 0 ]] || unshare --net --mount --pid --fork true 2>/dev/null ||
        echo "this machine does not let root make network namespaces"
}

run_tier() {
    local passed_before=$passed failed_before=$failed since=$SECONDS
    echo "tier $1"
    "tier_$1"
    echo "tier $1: $((passed - passed_before)) good, $((failed - failed_before)) bad," \
        "$((SECONDS - since)) s, until minute $((SECONDS / 60))" | tee -a "$logs/tiers.log"
    if [[ $passed -eq $passed_before && $failed -eq $failed_before ]]; then
        failed=$((failed + 1))
        echo "tier $1: FAILED: it tested nothing"
    fi
}

run_possible_tiers() {
    local tier
    for tier; do [[ -n $(obstacle "$tier") ]] || run_tier "$tier"; done
}

compute_at_low_priority() {
    renice -n 19 "$BASHPID" >/dev/null
    run_possible_tiers "${computing_tiers[@]}"
    build_quietly "$fuzz_preset" || true
}

# The tier `nodes` reports a failure itself.
compat_and_system_disk() {
    run_possible_tiers compat
    [[ -n $(obstacle nodes) ]] || /usr/bin/python3 tests/nodes/scenes.py disk || true
}

count_lane() {
    passed=0 failed=0
    "$1"
    echo "$passed passed, $failed failed" >"$logs/$1.count"
}

# start_lane FUNCTION: runs it in the background; `join_lane FUNCTION` shows and counts its results.
declare -A lanes
start_lane() {
    : >"$logs/$1.count"
    # A process group of its own, so that it ends whole when this run is interrupted.
    set -m
    count_lane "$1" </dev/null >"$logs/$1.log" 2>&1 &
    lanes[$1]=$!
    set +m
}

join_lane() {
    local ended=0
    tail -n +1 -f --pid "${lanes[$1]}" "$logs/$1.log"
    wait "${lanes[$1]}" || ended=$?
    unset "lanes[$1]"
    take_count "$logs/$1.count" "$ended" "$1"
}

end_lanes() {
    local group
    for group in "${lanes[@]}"; do kill -- "-$group" 2>/dev/null || true; done
}

# The tiers report a failure of the build themselves.
first_build() { build_quietly programs || true; }

# apt mostly waits, so the programs are built meanwhile.
install_and_build() {
    ensure build programs
    start_lane first_build
    ensure_tiers "${all_tiers[@]}"
    # Two tiers would fetch at once. They report a failure themselves.
    tests/web/fetch >/dev/null || true
    join_lane first_build
}

run_all_tiers() {
    local tier why
    for tier in "${lab_tiers[@]}"; do
        why=$(obstacle "$tier")
        [[ -z $why ]] || not_run+=("$tier: $why")
    done
    trap end_lanes EXIT
    install_and_build
    build_quietly programs || { failed=1 && return; }
    start_lane compute_at_low_priority
    say "running ${computing_tiers[*]} meanwhile; their lines follow after the labs"
    run_possible_tiers netns
    start_lane compat_and_system_disk
    run_possible_tiers dashboards package
    join_lane compat_and_system_disk
    run_possible_tiers rack nodes
    join_lane compute_at_low_priority
    trap - EXIT
    run_tier fuzz
    cat "$logs/tiers.log"
}

verb_test() {
    local tier why tiers=()
    for tier; do
        if [[ $tier == --long ]]; then
            fuzzes_long=yes fuzz_preset=fuzz
            continue
        fi
        if [[ $tier == --fresh || $tier == --store ]]; then
            stored_options+=("$tier")
            continue
        fi
        [[ " ${all_tiers[*]} arm64 threads " == *" $tier "* ]] ||
            die_usage "test: no tier $tier: see ./dev test --help"
        why=$(obstacle "$tier")
        [[ -z $why ]] || die "test: $tier cannot run: $why"
        tiers+=("$tier")
    done
    mkdir -p "$logs"
    : >"$logs/tiers.log"
    : >"$logs/failures.log"
    if [[ ${#tiers[@]} -gt 0 ]]; then ensure_tiers "${tiers[@]}"; else run_all_tiers; fi
    for tier in "${tiers[@]}"; do run_tier "$tier"; done
    cat "$logs/failures.log"
    for why in "${not_run[@]}"; do echo "NOT RUN: tier $why"; done
    echo "$passed passed, $failed failed"
    [[ $failed -eq 0 ]]
}
