# shellcheck shell=bash
# shellcheck disable=SC2154  # ./dev sets the folders
# Installs from packaging/packages.txt, also while another program uses apt. Part of ./dev.

os_release() { sed -n "s/^$1=//p" /etc/os-release | tr -d '"'; }

architecture() { dpkg --print-architecture 2>/dev/null || uname -m; }

# The packages of the sections named.
packages() {
    awk -v wanted=" $* " -v debian="$(os_release VERSION_ID)" '
        { sub(/#.*/, "") }
        /^\[/ { section = substr($1, 2, length($1) - 2); next }
        NF && index(wanted, " " section " ") { print (NF > 1 && debian != 12 ? $2 : $1) }
    ' packaging/packages.txt
}

missing_packages() {
    local installed
    installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' "$@" 2>/dev/null |
        sed -n 's/^installed //p' || true)
    # Debian's npm conflicts with a Node.js that has its own.
    if command -v npm >/dev/null; then installed+=$'\nnpm\nnodejs'; fi
    comm -23 <(printf '%s\n' "$@" | sort -u) <(sort -u <<<"$installed")
}

# Runs a command during which no package may start a service.
without_services() {
    local policy=/usr/sbin/policy-rc.d
    if [[ -e $policy ]]; then
        "$@"
        return
    fi
    (
        trap 'rm -f "$policy"' EXIT
        printf '#!/bin/sh\nexit 101\n' >$policy
        chmod 755 $policy
        "$@"
    )
}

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

# What is missing of the sections named.
missing_of() {
    local wanted
    mapfile -t wanted < <(packages "$@")
    missing_packages "${wanted[@]}"
}

# Installs that.
ensure() {
    local missing
    command -v dpkg-query >/dev/null ||
        die "setup: not a Debian system: install what packaging/packages.txt names by hand"
    mapfile -t missing < <(missing_of "$@")
    [[ ${#missing[@]} -eq 0 ]] && return
    ! command -v pveversion >/dev/null ||
        die "setup: refusing to install on Proxmox VE: Debian's QEMU would remove proxmox-ve:" \
            "run ./dev package on a Debian machine, and copy the packages here"
    [[ $EUID -eq 0 ]] ||
        die "setup: not installed: ${missing[*]}: installing needs root: use sudo ./dev setup"
    install_packages "${missing[@]}"
    # They are begun by hand, so none may come up with the machine either.
    command -v systemctl >/dev/null || return 0
    local service
    for service in frr corosync pacemaker keepalived open-iscsi openvswitch-switch prometheus \
        prometheus-node-exporter nfs-kernel-server multipath-tools; do
        [[ " ${missing[*]} " == *" $service "* ]] || continue
        systemctl disable --quiet "$service.service" ||
            say "setup: could not disable $service.service"
    done
    [[ " ${missing[*]} " != *" cockpit-ws "* ]] || systemctl disable --quiet cockpit.socket ||
        say "setup: could not disable cockpit.socket"
}
