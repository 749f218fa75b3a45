# shellcheck shell=bash
# shellcheck disable=SC2154  # ./dev sets the folders
# Runs apt beside other users of it, such as unattended-upgrades. Part of ./dev.

# Repeats a command while it fails on a lock of apt. DPkg::Lock::Timeout would not do: it covers
# neither the lock of the lists nor that of the downloads.
when_unlocked() {
    local limit=${APT_LOCK_SECONDS-1800} began=$SECONDS errors status
    [[ $limit =~ ^(0|[1-9][0-9]*)$ ]] || die "APT_LOCK_SECONDS is '$limit': give whole seconds"
    while true; do
        status=0
        { errors=$(LC_ALL=C "$@" 2>&1 >&4 4>&-) || status=$?; } 4>&1
        [[ $status -ne 0 && $errors == *"E: Could not get lock"* ]] || break
        if ((SECONDS - began >= limit)); then
            errors+=$'\n'"apt is still locked after $limit s: try again when that process has ended"
            break
        fi
        echo "waiting for apt's lock$(sed -n 's/.* is held by process / of /p' <<<"$errors")"
        sleep 1
    done
    [[ -z $errors ]] || echo "$errors" >&2
    return $status
}

install_packages() {
    export DEBIAN_FRONTEND=noninteractive
    local apt=(apt-get -q -y -o APT::Status-Fd=3 -o Dpkg::Use-Pty=0)
    with_progress "reading the package lists" "$logs/apt-update.log" \
        when_unlocked "${apt[@]}" update ||
        die "setup: apt-get update failed: check the network and /etc/apt/sources.list"
    # This waits outside without_services, so that the other installation can restart its services.
    with_progress "checking apt" "$logs/apt-check.log" when_unlocked "${apt[@]}" check || exit 1
    with_progress "installing $# packages" "$logs/apt-install.log" \
        when_unlocked without_services "${apt[@]}" install --no-install-recommends \
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@" ||
        die "setup: could not install $*: Inquest is built on Debian 12 or 13"
}
