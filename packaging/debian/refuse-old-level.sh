# shellcheck shell=sh
# This release runs beside none before 0.5, and starts and fences nothing below level 4. So a
# cluster that an older daemon runs must reach that level first. Release 0.1 reports no level.
case $1 in
    install | upgrade) running=$(timeout 60 inquest status --json 2>/dev/null || true) ;;
    *) running= ;;
esac
case $running in
    *'"ledger":false'*) ;;
    *'"version":"0.1.0","cluster"'* | *'"version":"0.'[2-5].?'","level":'[0-3],*)
        echo "inquest: refusing the upgrade: this running cluster is below level 4: upgrade all" \
            "nodes to 0.5 first, and wait until 'inquest status --json' shows level 4" >&2
        exit 1
        ;;
esac
