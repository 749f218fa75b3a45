#!/bin/sh
# Prints as JSON whether this host is a member, a digest of what `inquest setup` configures, and
# the record in the file $1. It changes nothing.
set -eu

settings() {
    inquest config show
    inquest --json status | grep -o '"armed":[a-z]*'
    inquest --json notify list | grep -oE '"(name|settings)":"([^"\\]|\\.)*"'
    readlink /etc/systemd/system/sleep.target
    # inquestd rewrites cluster.toml and the keys by itself.
    find /etc/inquest -type f ! -name 'cluster.toml*' ! -path '*/keys/*' -exec sha256sum {} + |
        LC_ALL=C sort
}

if ! command -v inquest >/dev/null; then
    echo "inquest is not installed on this host; install the packages first" >&2
    exit 1
fi
member=false
if [ -e /var/lib/inquest/member ] && [ ! -e /var/lib/inquest/begin ]; then
    member=true
fi
digest=$( (settings 2>/dev/null || true) | sha256sum)
record=$(cat "$1" 2>/dev/null || true)
printf '{"member": %s, "digest": "%s", "record": "%s"}\n' "$member" "${digest%% *}" "$record"
