#!/busybox sh
# The first process of a machine: loads the drivers, mounts this machine's programs and lets the
# agent take over.
b=/busybox
$b mount -t proc proc /proc
$b mount -t sysfs sysfs /sys
$b mount -t devtmpfs devtmpfs /dev
$b mkdir -p /dev/pts /dev/shm
$b mount -t devpts devpts /dev/pts
$b mount -t tmpfs tmpfs /dev/shm
# As udev does. ipmitool reads a password through them.
$b ln -s /proc/self/fd /dev/fd
$b ln -s fd/0 /dev/stdin

while read -r module; do
    # shellcheck disable=SC2086  # the options of a module are words of their own
    $b insmod $module || echo "rack: $module cannot be loaded"
done </modules/order

share() { $b mount -t 9p -o "trans=virtio,version=9p2000.L,msize=262144,$3" "$1" "$2"; }
share usr /usr ro,cache=loose
# These two change while the machine runs.
share programs /programs ro,cache=none
share share /share cache=none
$b mount -t ext4 /dev/vda /var/lib
$b mkdir -p /var/lib/rack/etc
$b mount --bind /var/lib/rack/etc /etc/inquest

$b hostname "$($b sed 's/.*rack\.node=\([a-z0-9]*\).*/\1/' /proc/cmdline)"
export PATH=/opt/inquest:/usr/local/sbin:/usr/sbin:/usr/bin HOME=/root
# By their whole names, for busybox takes its own ip and sh otherwise.
/usr/sbin/ip -batch /share/network || echo "rack: the network cannot be set up"
/usr/bin/rdma link add rxe0 type rxe netdev eth3 || echo "rack: no RDMA"
if [ -e /share/services ]; then /usr/bin/sh /share/services & fi
exec tini -- python3 -I /agent.py /dev/vport*p1
