# shellcheck shell=bash
# shellcheck disable=SC2154  # ./dev sets the folders
# `./dev package` and `./dev image`. Part of ./dev.

usage_package() {
    cat <<'END'
usage: ./dev package [--sign KEY]

Builds inquest, inquest-guardd, inquest-sim and inquest-dashboards for this machine's Debian, 12 or
13, into build/packages/. That folder is also an apt repository.
  --sign KEY   sign the repository with this key of gpg
END
}

usage_image() {
    cat <<'END'
usage: ./dev image [--repository URL --key FILE] [--output DIR]

Builds the witness appliance into build/image/: raw and qcow2, for BIOS and UEFI. Needs root.
  --repository URL   a copy of build/packages/ from which the appliance updates inquest
  --key FILE         the public key that signs it
  --output DIR       another folder for the images
END
}

# Includes the changes that are not committed yet.
export_tree() {
    mkdir -p "$1"
    if [[ -e .git ]]; then
        git -c safe.directory="$root" ls-files -z --cached --others --exclude-standard |
            tar -c --null --ignore-failed-read -T -
    else
        tar -c --exclude=./build .
    fi | tar -x --no-same-owner -C "$1"
}

write_changelog() {
    local version
    version=$(sed -n 's/^project(inquest VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
    printf 'inquest (%s) %s; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' \
        "$version+deb$(os_release VERSION_ID)" "$(os_release VERSION_CODENAME)" \
        "$(sed -n 's/^Maintainer: //p' packaging/debian/control)" \
        "$(git log -1 --format=%cD 2>/dev/null || date -R)"
}

make_packages() {
    local work=$build/package-source out=$build/packages
    rm -rf "$work" "$out" &&
        export_tree "$work/inquest" &&
        cp -r packaging/debian "$work/inquest/debian" &&
        write_changelog >"$work/inquest/debian/changelog" &&
        DEB_BUILD_OPTIONS=noautodbgsym env -C "$work/inquest" \
            dpkg-buildpackage --build=binary --no-sign --jobs="$(jobs)" &&
        mkdir "$out" && mv "$work"/*.deb "$out" &&
        env -C "$out" apt-ftparchive packages . >"$out/Packages" &&
        apt-ftparchive release "$out" >"$work/Release" && mv "$work/Release" "$out" &&
        rm -rf "$work"
}

# Once in a run of ./dev.
build_packages() {
    [[ -n ${has_packages-} ]] ||
        with_progress "building the packages" "$logs/package.log" make_packages || return
    has_packages=yes
}

verb_package() {
    [[ $# -eq 0 || $# -eq 2 && $1 == --sign ]] ||
        die_usage "package: unknown argument $*: see ./dev package --help"
    ensure build programs package
    build_packages
    [[ $# -eq 0 ]] ||
        gpg --local-user "$2" --clearsign --output "$build"/packages/{InRelease,Release}
    ls build/packages/*.deb
}

verb_image() {
    local repository='' key='' out=$build/image
    while [[ $# -gt 0 ]]; do
        case $1,${2+given} in
            --repository,given) repository=$2 ;;
            --key,given) key=$(cd "$called_from" && realpath -e "$2") || exit 2 ;;
            --output,given) out=$(cd "$called_from" && realpath -m "$2") ;;
            *) die_usage "image: unknown or incomplete argument $1: see ./dev image --help" ;;
        esac
        shift 2
    done
    [[ -z $repository$key || $repository =~ ^https?://[^[:space:]]+$ && -n $key ]] ||
        die_usage "image: give both an http or https --repository and its --key"
    [[ $EUID -eq 0 ]] || die "image: needs root, to build a system disk: use sudo ./dev image"
    ensure build programs package image
    build_packages
    with_progress "building the appliance" "$logs/image.log" packaging/appliance/build \
        "$build"/packages/inquest_*.deb "$out" "$repository" "$key"
    du -h "$out"/inquest-witness.*
}
