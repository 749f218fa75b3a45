# shellcheck shell=bash
# shellcheck disable=SC2154  # ./dev sets the folders
# `./dev package` and `./dev image`. Part of ./dev.

usage_package() {
    cat <<'END'
usage: ./dev package [--debian 12|13] [--arch amd64|arm64] [--sign KEY]

Builds inquest, inquest-guardd, inquest-sim, inquest-dashboards and cockpit-inquest for this
machine's Debian, 12 or 13, into build/packages/. That folder is also an apt repository.
  --debian N   for that release of Debian
  --arch NAME  for that processor, with a cross compiler; arm64 is a Raspberry Pi's
  --sign KEY   sign the repository with this key of gpg

Packages for another platform than this machine's go to a folder such as
build/packages-debian13-arm64/. They need root, for a Debian of their own in build/roots/.
DEB_BUILD_OPTIONS=noopt builds without optimisation; parallel=N limits the jobs.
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

declare -A codenames=([12]=bookworm [13]=trixie)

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

# write_changelog DEBIAN
write_changelog() {
    local version
    version=$(sed -n 's/^project(inquest VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
    printf 'inquest (%s) %s; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' \
        "$version+deb$1" "${codenames[${1:-sid}]-$(os_release VERSION_CODENAME)}" \
        "$(sed -n 's/^Maintainer: //p' packaging/debian/control)" \
        "$(git log -1 --format=%cD 2>/dev/null || date -R)"
}

# The next three functions take DEBIAN ARCHITECTURE.
is_this_platform() { [[ $1 == "$(os_release VERSION_ID)" && $2 == "$(architecture)" ]]; }

packages_folder() {
    if is_this_platform "$@"; then echo build/packages; else echo "build/packages-debian$1-$2"; fi
}

make_packages() {
    local out work enter options="noautodbgsym ${DEB_BUILD_OPTIONS-}"
    out=$root/$(packages_folder "$@")
    work=$out-source
    enter=(env -C "$work/inquest")
    is_this_platform "$@" ||
        enter=(packaging/dev/build-in-root "$build/roots/debian$1-$2"
            "${codenames[$1]}" "$2" "$work")
    [[ $options == *parallel=* ]] || options+=" parallel=$(jobs)"
    rm -rf "$work" "$out" &&
        export_tree "$work/inquest" &&
        cp -r packaging/debian "$work/inquest/debian" &&
        write_changelog "$1" >"$work/inquest/debian/changelog" &&
        DEB_BUILD_OPTIONS=$options "${enter[@]}" \
            dpkg-buildpackage --build=binary --no-sign --host-arch "$2" &&
        mkdir "$out" && mv "$work"/*.deb "$out" &&
        env -C "$out" apt-ftparchive packages . >"$out/Packages" &&
        apt-ftparchive release "$out" >"$work/Release" && mv "$work/Release" "$out" &&
        rm -rf "$work"
}

# build_packages_for DEBIAN ARCHITECTURE: installs what that needs, too.
build_packages_for() {
    if is_this_platform "$@"; then
        ensure build programs package
        build_packages
        return
    fi
    [[ $1 == 12 || $1 == 13 ]] || die_usage "no packages for Debian '$1': use --debian 12 or 13"
    [[ $2 == amd64 || $2 == arm64 ]] || die_usage "no packages for '$2': use --arch amd64 or arm64"
    [[ $EUID -eq 0 ]] || die "packages for another platform are built in a chroot: use sudo"
    ensure build-root
    with_progress "building for Debian $1 on $2" "$logs/package-debian$1-$2.log" make_packages "$@"
}

# For this machine, and once in a run of ./dev.
build_packages() {
    [[ -n ${has_packages-} ]] || with_progress "building the packages" "$logs/package.log" \
        make_packages "$(os_release VERSION_ID)" "$(architecture)" || return
    has_packages=yes
}

verb_package() {
    local debian arch key='' out
    debian=$(os_release VERSION_ID) arch=$(architecture)
    while [[ $# -gt 0 ]]; do
        case $1,${2:+given} in
            --debian,given) debian=$2 ;;
            --arch,given) arch=$2 ;;
            --sign,given) key=$2 ;;
            *) die_usage "package: unknown or incomplete argument $1: see ./dev package --help" ;;
        esac
        shift 2
    done
    build_packages_for "$debian" "$arch"
    out=$(packages_folder "$debian" "$arch")
    [[ -z $key ]] || gpg --local-user "$key" --clearsign --output "$out"/{InRelease,Release}
    ls "$out"/*.deb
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
