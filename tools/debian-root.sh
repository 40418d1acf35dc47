# Minimal Debian systems in directories, for tools/fresh-machine and tools/test-packages. They use this machine's mirror and
# proxy. Downloads stay in FOLDER/cache. Needs root.
# shellcheck shell=bash
# shellcheck source=tools/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
folder=${FOLDER:-/var/tmp/wardpost-fresh}
declare -A codenames=([12]=bookworm [13]=trixie)
[ "$(id -u)" = 0 ] || fail 77 "creating a Debian system in a directory needs root; use sudo"
# shellcheck source=/dev/null
. /etc/os-release

# Prints the address that this machine's apt uses for its main suite.
mirror_find() {
    local file parser
    for file in /etc/apt/sources.list /etc/apt/sources.list.d/*; do
        [ -r "$file" ] || continue
        case $file in *.sources) parser=apt-deb822.awk ;; *.list) parser=apt-oneline.awk ;; *) continue ;; esac
        awk -v suite="$VERSION_CODENAME" -f "$root/tools/$parser" "$file"
    done | awk '$1 == "URIs:" && !found++ { print $2 }'
}
mirror=$(mirror_find || true)
[ -n "$mirror" ] || fail 69 "this machine's apt has no entry for '$VERSION_CODENAME' to take a mirror from"

releases_check() {
    local release
    for release in "$@"; do
        [ -n "${codenames[$release]:-}" ] || fail 64 "'$release' is none of: ${!codenames[*]}"
    done
}

# system_create RELEASE DIRECTORY: replaces the directory with a minimal system.
system_create() {
    local codename=${codenames[$1]}
    local stored=$folder/cache/$codename.tar log=$folder/debootstrap-$codename.log
    rm -rf --one-file-system "$2"
    mkdir -p "$2" "$folder/cache/debs-$codename/partial"
    if [ -e "$stored" ]; then
        tar -C "$2" -xf "$stored"
    else
        say "debootstrap of $codename"
        debootstrap --variant=minbase --cache-dir="$folder/cache/debs-$codename" "$codename" "$2" "$mirror" >"$log" 2>&1 || {
            show_end "$log" 15
            fail 69 "debootstrap of $codename failed"
        }
        tar -C "$2" -cf "$stored.new" . && mv "$stored.new" "$stored"
    fi
    apt-config dump | grep -iE '^Acquire::([a-z]+::Proxy|Check-Valid-Until|Check-Date|Retries)[": ]' >"$2/etc/apt/apt.conf.d/90network" || true
    echo force-unsafe-io >"$2/etc/dpkg/dpkg.cfg.d/unsafe-io"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$2/usr/sbin/policy-rc.d"
    cp /etc/resolv.conf "$2/etc/resolv.conf"
    # Debian's installer and container runtimes write this file, but debootstrap does not.
    printf '127.0.0.1 localhost\n::1 localhost\n' >"$2/etc/hosts"
}

# system_run RELEASE DIRECTORY LOG: runs the script on standard input inside. No mount or process outlives it.
system_run() {
    cat >"$2/root/run"
    # shellcheck disable=SC2016
    env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root TERM=dumb \
        LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive \
        ${http_proxy:+http_proxy="$http_proxy"} ${https_proxy:+https_proxy="$https_proxy"} ${no_proxy:+no_proxy="$no_proxy"} \
        unshare --mount --pid --fork --kill-child bash -c '
            set -e
            mount -t proc proc "$1/proc"
            mount --rbind /dev "$1/dev"
            mount --bind "$2" "$1/var/cache/apt/archives"
            chroot "$1" bash -ex /root/run' fresh "$2" "$folder/cache/debs-${codenames[$1]}" >"$3" 2>&1 </dev/null || {
        show_end "$3" 40
        return 1
    }
}
