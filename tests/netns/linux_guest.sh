#!/bin/busybox sh
# shellcheck shell=dash
# The first process of a guest with Linux. It starts the guest agent, and ticks as ticker.S does.
# It has no driver for the power button, so only the agent can shut it down.
/bin/busybox --install -s /bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
while read -r module; do insmod "$module"; done </modules/order

until [ -e /dev/vda ] && ls /dev/vport*p1; do sleep 0.2; done
qemu-ga --path "$(ls /dev/vport*p1)" --statedir /run &

number() { printf %08x "$1" | sed -E 's/(..)(..)(..)(..)/\4\3\2\1/' | xxd -r -p; }
read_tick() { dd if=/dev/vda of=/run/found bs=512 skip=1 count=1 iflag=direct status=none; }
write_sector() { dd if="$1" of=/dev/vda bs=512 seek="$2" conv=sync oflag=direct status=none; }
found_at() { od -An -tu4 -j"$1" -N4 /run/found; }

read_tick
boot=$(($(found_at 4) + 1))
before=$(($(found_at 16) + $(found_at 20)))
nonce=$(head -c 8 /proc/sys/kernel/random/boot_id)
count=0
# A test makes the guest hang with this file.
until [ -e /run/hangs ]; do
    count=$((count + 1))
    { printf TICK; number $boot; printf %s "$nonce"; number $count; number $before; } >/run/mine
    write_sector /run/mine 1
    sleep 0.5
    read_tick
    cmp -s -n 16 /run/mine /run/found && continue
    { printf TWIN; tail -c +5 /run/mine; head -c 232 /dev/zero; head -c 256 /run/found; } >/run/note
    write_sector /run/note 2
done
exec sleep inf
