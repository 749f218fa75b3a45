# shellcheck shell=bash
# shellcheck disable=SC2154  # ./dev sets the folders
# `./dev test`: installs and builds what the chosen tiers need, and calls pytest. Part of ./dev.

usage_test() {
    cat <<'END'
usage: ./dev test [SIZE | TIER]... [OPTION OF PYTEST | FILE]...
       ./dev test changed [BASE] [--list] [OPTION OF PYTEST]...

Installs and builds what the tests need, and runs them. Ends with the name of each test that did not
pass, and with `N passed, M failed`. Exit code 0 when something ran and nothing failed.

changed, after an edit: what tests/changed/table.ini names for the changed files, on the quick
build. It first prints its choice, and the release runs to repeat; --list prints only that. Changed
are uncommitted and untracked files, and the commits that BASE lacks. The default BASE is the
branch's upstream, or HEAD if it has none. A file that the table lacks selects quick and full.

quick, the default, on the quick build:
  lint        format, house rules, lint and types of scripts
  unit        pure tests (LIVES=N for more than the usual 1000 lives of the ledger)
  scenarios   every story of tests/scenarios and tests/seeds, against what it must say
  smoke       ten labs with the main job, on libvirt and Proxmox VE; needs root
full, on the release build; it repeats nothing of quick:
  labs        most other labs: real daemons in network namespaces; needs root
  compat      the stored data of all releases, and the interfaces of the last one; needs root
  dashboards  alerts, dashboards, and one incident on the status page; needs root
  package     the Debian packages: lintian, their contents, man pages and completion
  walls       module walls, purity of the core, clang-tidy
  sim         100 drawn worlds of a minute each (SIM_SEEDS=N for more), and the large ones
  nodes       a Debian machine with systemd and a guest is restarted and shut down; needs root
deep, before a release, and again if `changed` names it:
  long-labs   slow labs whose subject a shorter test covers too; needs root
  browser     each scene of the status page, on a phone and a desk; Cockpit, which needs root
  rack        whole machines with real bonds, watchdogs and BMCs; the kernel's Ceph needs root
  worlds      200 more drawn worlds, and the table of redundancy for four nodes
  sanitizers  unit tests and simulator under the address and undefined behaviour sanitizers
  fuzz        each fuzz target: its corpus, then 3 seconds from a fixed seed
  analyser    clang's static analyser
  mutants     seeded bugs in a copy of core and ledger: the tests must find every one
  model       the small models of leases and fencing; each rule dropped must give a counterexample
  alone       each C++ file compiles without its neighbours
Only when named:
  netns       smoke, labs and long-labs, on the release build
  tidy        lint, walls, analyser and alone
  arm64       a witness from the arm64 package joins a lab, under emulation; needs root
  threads     labs of both back ends, with the daemons under the thread sanitizer; needs root

  -k WORDS      the tests with these words in their name
  --lf          those that failed last time
                Without a size or tier, these two and a FILE choose from quick and all labs.
  --junitxml F  write a JUnit report
  -n N          so many tests at once; -n 0 -s shows what they print
  --bin DIR     test these programs
  --on-request  also the long labs that otherwise run only when named
  --long        fuzz for 10 million executions or 3 minutes a target (FUZZ_SECONDS=N)
  --fresh       run clang-tidy also on what has passed on this machine
END
}

# Each tier is a marker of pytest (tests/plugins/tiers.py).
declare -A tiers_of=(
    [quick]="lint unit scenarios smoke"
    [full]="labs compat dashboards package walls sim nodes"
    [deep]="long-labs browser rack worlds sanitizers fuzz analyser mutants model alone"
    [netns]="smoke labs long-labs"
    [tidy]="lint walls analyser alone"
)
read -ra all_tiers <<<"${tiers_of[quick]} ${tiers_of[full]} ${tiers_of[deep]}"
# These tiers run the programs of the release build.
release_tiers=(labs long-labs compat dashboards browser sim worlds rack sanitizers mutants arm64)
# A lab mostly waits, so that six leave each other enough of two cores.
labs_at_once=6

# The sections of packaging/packages.txt that a tier needs.
sections_of() {
    echo pytest
    [[ $1 == model ]] || echo build programs
    case $1 in
        lint) echo format lint javascript ;;
        unit | scenarios | alone) echo quick ;;
        smoke) echo quick lab guests bmc ;;
        labs | threads) echo lab guests bmc ceph netns ;;
        long-labs) echo lab guests bmc ceph netns corosync ;;
        compat) echo lab guests ;;
        dashboards) echo lab guests prometheus browser javascript ;;
        browser) echo lab guests browser javascript cockpit ;;
        package) echo package package-checks ;;
        walls | analyser) echo tidy ;;
        rack) echo lab guests bmc ceph rack ;;
        nodes) echo lab guests bmc rack nodes package ;;
        arm64) echo lab arm64 ;;
        model | fuzz) echo "$1" ;;
    esac
}

sections_of_tiers() {
    local tier
    for tier; do sections_of "$tier"; done | xargs
}

ensure_tiers() { ensure "$(sections_of_tiers "$@")"; }

# has_tier TIER...: whether `tiers` has one of these.
has_tier() {
    local tier
    for tier; do [[ " ${tiers[*]} " != *" $tier "* ]] || return 0; done
    return 1
}

# Fills `tiers`, `options`, `files`, and either `binaries` or the preset `programs`.
read_test_arguments() {
    local word previous='' named selects=''
    for word; do
        if [[ $previous == --bin || $word == --bin=* ]]; then
            binaries=$(cd "$called_from" && realpath -e -- "${word#--bin=}") || exit 2
        elif [[ $previous =~ ^(-[kmnoprW]|--(junit-?xml|deselect|durations|maxfail|tb))$ ]]; then
            options+=("$word")
        elif [[ -n $word && -n ${tiers_of[$word]-} ]]; then
            read -ra named <<<"${tiers_of[$word]}"
            tiers+=("${named[@]}")
        elif [[ " ${all_tiers[*]} arm64 threads " == *" $word "* ]]; then
            tiers+=("$word")
        elif [[ $word == -* ]]; then
            [[ $word == --bin ]] || options+=("$word")
            [[ ! $word =~ ^(-k.*|--lf|--last-failed)$ ]] || selects=yes
        elif [[ $word == *[/.]* ]] && (cd "$called_from" && [[ -e ${word%%::*} ]]); then
            files+=("$word")
            selects=yes
        elif [[ $previous == -* && $word == [0-9]* ]]; then
            options+=("$word")
        else
            die_usage "test: no size, tier or file $word: see ./dev test --help"
        fi
        previous=$word
    done
    [[ $previous != --bin ]] || die_usage "test: --bin needs a folder"
    programs=quick
    if has_tier "${release_tiers[@]}" nodes; then
        programs=programs
    fi
    [[ -z $binaries ]] || programs=
    [[ ${#tiers[@]} -gt 0 || -z $selects ]] || options+=(--name-other-tiers)
    [[ ${#tiers[@]} -gt 0 ]] || read -ra tiers <<<"${tiers_of[quick]} ${selects:+labs long-labs}"
}

# Without root nothing can be installed, so a tier that lacks a package is skipped.
skip_tiers_without_packages() {
    local tier missing possible=()
    for tier in "${tiers[@]}"; do
        missing=$(missing_of "$(sections_of_tiers "$tier")" | xargs)
        if [[ -z $missing ]]; then
            possible+=("$tier")
        else
            options+=("--skip-tier=$tier:not installed: $missing: use sudo ./dev setup")
        fi
    done
    [[ ${#possible[@]} -gt 0 ]] || ensure_tiers "${tiers[@]}"
    tiers=("${possible[@]}")
}

# All that mostly waits for the network. What fails here is reported by the tests that need it.
fetch_for_tiers() {
    ensure_tiers "${tiers[@]}"
    if has_tier lint dashboards browser; then tests/web/fetch || true; fi
    if has_tier nodes && [[ $EUID -eq 0 ]]; then
        PYTHONPATH=tests/netns:tests/rack /usr/bin/python3 tests/nodes/system_image.py || true
    fi
}

presets_for_tiers() {
    if has_tier unit; then echo quick; fi
    if has_tier scenarios smoke "${release_tiers[@]}"; then echo "$programs"; fi
    if has_tier walls threads; then echo programs; fi
    if has_tier sanitizers; then echo asan; fi
    if has_tier threads; then echo threads; fi
    if has_tier fuzz; then
        if [[ " ${options[*]} " == *" --long "* ]]; then echo fuzz; else echo fuzz-short; fi
    fi
}

prepare_tiers() {
    local preset presets
    read -ra presets <<<"$(presets_for_tiers | xargs)"
    [[ ${#presets[@]} -eq 0 ]] || ensure build programs "${presets[@]%-short}"
    if has_tier package nodes; then ensure build programs package; fi
    meanwhile fetch_for_tiers
    for preset in "${presets[@]}"; do build_quietly "$preset"; done
    if has_tier package nodes; then ./dev package >/dev/null; fi
    join_meanwhile
    if has_tier arm64; then ./dev package --arch arm64; fi
}

# Relative paths among the arguments are those of the caller.
exec_pytest() {
    cd "$called_from" || exit
    exec /usr/bin/python3 -m pytest -c "$root/pytest.ini" "$@"
}

# test_changed [BASE] [--list] [OPTION]...: tests/changed/changed.py chooses.
test_changed() {
    local tiers=() options=() files=() programs=quick binaries='' base=() lists='' plan kind word
    for word; do
        if [[ $word == --list ]]; then
            lists=yes
        elif [[ $word == --bin || $word == --bin=* ]]; then
            die_usage "test changed: builds its own programs, and takes no --bin"
        elif [[ $word == -* || ${#options[@]} -gt 0 ]]; then
            options+=("$word")
        else
            base+=("$word")
        fi
    done
    [[ ${#base[@]} -le 1 ]] || die_usage "test changed: takes one BASE: see ./dev test --help"
    [[ -x /usr/bin/python3 ]] || ensure pytest
    local choose=(/usr/bin/python3 tests/changed/changed.py "${base[@]}")
    [[ -z $lists ]] || exec "${choose[@]}"
    { plan=$("${choose[@]}" --plan /dev/fd/3 3>&1 >&4); } 4>&1
    [[ -n $plan ]] || die "test changed: nothing was tested"
    if [[ $plan == "everything yes" ]]; then
        cd "$called_from" && "$root/dev" test quick "${options[@]}" || exit
        exec "$root/dev" test full "${options[@]}"
    fi
    while read -r kind word; do
        case $kind in
            tier) tiers+=("$word") ;;
            target) quick_targets+=("$word") ;;
            test) files+=("$word") ;;
            option) options+=("$word") ;;
        esac
    done <<<"$plan"
    options+=(--name-other-tiers)
    run_tiers
}

verb_test() {
    if [[ ${1-} == changed ]]; then
        test_changed "${@:2}"
    else
        local tiers=() options=() files=() programs binaries=''
        read_test_arguments "$@"
        run_tiers
    fi
}

# Takes what read_test_arguments fills.
run_tiers() {
    local marks=${tiers[*]} workers ended=0
    [[ ! -e $build || -w $build ]] ||
        die "test: $build belongs to another user: use sudo, or make it yours with chown -R"
    [[ $EUID -eq 0 ]] || skip_tiers_without_packages
    prepare_tiers
    [[ $programs != quick ]] || binaries=$build/quick/bin
    workers=$(jobs)
    if has_tier smoke labs compat dashboards; then workers=$labs_at_once; fi
    # Mutants and sanitizers need a processor and much memory for each worker.
    if has_tier long-labs && ! has_tier mutants sanitizers; then workers=$labs_at_once; fi
    local pytest=(-q -n "$workers" --rerun-labs ${binaries:+"--bin=$binaries"}
        "--tiers=$marks" "${files[@]:-$root/tests}" "${options[@]}")
    has_tier threads || exec_pytest "${pytest[@]}"
    [[ $marks == threads ]] || (exec_pytest "${pytest[@]}") || ended=$?
    /usr/bin/python3 tests/netns/threads.py && return "$ended"
}

# test_machines rack|nodes [WORD | OPTION]...: the tests with one of the words in their name.
test_machines() {
    local folder=$1 words='' options=()
    shift
    while [[ $# -gt 0 ]]; do
        case $1 in
            --smoke) options+=("--tiers=$folder") ;;
            --nodes=*) options+=("--rack-${1#--}") ;;
            --nodes | --bin | --old | --debian | --junitxml | -k)
                [[ $# -gt 1 ]] || die_usage "$folder: $1 needs a value"
                options+=("${1/--nodes/--rack-nodes}=$2")
                shift
                ;;
            -*) options+=("$1") ;;
            *) words+=${words:+ or }$1 ;;
        esac
        shift
    done
    if [[ $folder == week ]]; then
        exec_pytest -s "$root/tests/nodes/test_week.py" "--days=${words// or/}" "${options[@]}"
    fi
    exec_pytest -v "$root/tests/$folder" "--ignore=$root/tests/nodes/test_week.py" \
        ${words:+"-k=$words"} "${options[@]}"
}
