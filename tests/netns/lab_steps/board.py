"""Makes a node look like a server whose board has a watchdog."""

from __future__ import annotations

import tomllib

from laboratory import Lab

# Not a virtual machine, for which the wizard proposes other timings and watchdogs.
SERVER = """
mount -t tmpfs tmpfs /usr/local/sbin; ln -s /bin/true /usr/local/sbin/systemd-detect-virt
echo 'flags : fpu' >/run/cpuinfo; mount --bind /run/cpuinfo /proc/cpuinfo
"""
# An Intel board that can sleep. Its driver finds the timer once /run/enabled exists.
BOARD = """
for folder in power class bus; do mount -t tmpfs tmpfs /sys/$folder; done
echo 'freeze mem' >/sys/power/state; touch /run/watchdog-mux.sock
mkdir -p /sys/class/watchdog/watchdog0 /sys/bus/platform/devices/tco /etc/systemd/system
echo 'Software Watchdog' >/sys/class/watchdog/watchdog0/identity
echo platform:iTCO_wdt >/sys/bus/platform/devices/tco/modalias
cd /usr/local/sbin
cat >modprobe <<'END'
#!/bin/sh
[ -e /run/enabled ] || exit 0
mkdir /sys/class/watchdog/watchdog1; echo $1 >/sys/class/watchdog/watchdog1/identity
END
cat >systemctl <<'END'
#!/bin/sh
[ $1 != mask ] || ln -s /dev/null /etc/systemd/system/$2
END
chmod +x modprobe systemctl
"""


def watchdog_of(lab: Lab, node: str) -> dict[str, str]:
    return dict(tomllib.loads(lab.must(node, "cat", "/etc/inquest/node.toml").out)["watchdog"])
