# shellcheck shell=sh
# Refuses a version that cannot read this node's state. inquestd notes the oldest one that can.
case $1 in
    upgrade | failed-upgrade | install) coming=${3-${2-}} ;;
    *) coming= ;;
esac
oldest=$(cat /var/lib/inquest/oldest-release 2>/dev/null || true)
if [ -n "$coming" ] && [ -n "$oldest" ] && dpkg --compare-versions "$coming" lt "$oldest~"; then
    echo "inquest: refusing the downgrade to $coming: the cluster has moved to the formats of" \
        "$oldest, which older versions cannot read: install $oldest or later" >&2
    exit 1
fi
