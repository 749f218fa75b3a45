# shellcheck shell=bash
# Shows what ./dev waits for, and how far it is. Part of ./dev; it runs before Python is installed.

clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# The status lines of apt (APT::Status-Fd) and Ninja, and the wait for a lock, as `PERCENT TEXT`.
progress_of() {
    local apt='^(dl|pm)status:.*:([0-9]+)[.,][0-9]+:(.*)$'
    local ninja='^\[([0-9]+)/([0-9]+)\] (Building|Linking) .* ([^ ]+)$'
    REPLY=
    if [[ $1 =~ $apt && ${BASH_REMATCH[1]} == dl ]]; then
        REPLY="$((BASH_REMATCH[2] * 30 / 100)) downloading"
    elif [[ $1 =~ $apt ]]; then
        REPLY="$((30 + BASH_REMATCH[2] * 70 / 100)) ${BASH_REMATCH[3]}"
    elif [[ $1 =~ $ninja ]]; then
        REPLY="$((100 * BASH_REMATCH[1] / BASH_REMATCH[2])) ${BASH_REMATCH[4]%%/CMakeFiles*}"
    elif [[ $1 == "waiting for apt's lock"* ]]; then
        REPLY="0 $1"
    fi
}

# A terminal gets one line that changes; a pipe gets a line every half minute.
show_progress() {
    local title=$1 began=$SECONDS shown=$SECONDS state="0 " line part='' text ended
    while true; do
        ended=0
        IFS= read -r -t 1 line || ended=$?
        part+=$line
        ((ended == 0 || ended > 128)) || break
        if ((ended == 0)); then
            progress_of "$part"
            state=${REPLY:-$state} part=
        fi
        ((SECONDS > shown && SECONDS > began + 3)) || continue
        text="dev: $title: ${state%% *} %, $(clock $((SECONDS - began)))  ${state#* }"
        if [[ -t 2 ]]; then
            printf '\r%.79s\033[K' "$text" >&2
            shown=$SECONDS
        elif ((shown == began || SECONDS >= shown + 30)); then
            echo "$text" >&2
            shown=$SECONDS
        fi
    done
    ((shown > began)) || return 0
    [[ ! -t 2 ]] || printf '\r\033[K' >&2
    echo "dev: $title took $(clock $((SECONDS - began)))" >&2
}

# with_progress TITLE LOG COMMAND...: the output goes to LOG, and its end is shown after a failure.
# Descriptor 3 is for apt, which closes its status descriptor in the scripts of packages.
with_progress() {
    local title=$1 log=$2
    shift 2
    mkdir -p "${log%/*}"
    "$@" 2>&1 3>&1 | tee "$log" | show_progress "$title" && return
    grep -vE '^(dl|pm)status:' "$log" | tail -n 60 >&2
    echo "dev: $title failed: the last lines are above, all of them in $log" >&2
    return 1
}

# meanwhile COMMAND...: runs it in the background, until join_meanwhile. An early end of ./dev waits
# for it too, since an interrupted apt leaves the machine half installed.
# shellcheck disable=SC2154  # ./dev sets the folders
meanwhile() {
    mkdir -p "$logs"
    : >"$logs/meanwhile.log"
    set -m # a process group of its own, which Ctrl-C does not reach
    "$@" </dev/null >/dev/null 2>>"$logs/meanwhile.log" &
    background=$!
    set +m
    trap '[[ ! -e /proc/$background ]] || say "waiting for the installation to end"; wait' EXIT
}

join_meanwhile() {
    tail -n 1 -f -s 0.1 --pid "$background" "$logs/meanwhile.log" >&2
    trap - EXIT
    wait "$background" || die "the installation failed: see $logs/meanwhile.log"
}
