# Runs inside a minimal Debian 13 that has the tarball in /tmp, and gets no package. tests/portable/run starts it.
# shellcheck shell=bash
set -o pipefail

# fails_with STATUS TEXT COMMAND...
fails_with() {
    local status=0 output
    output=$("${@:3}" 2>&1) || status=$?
    [[ $status = "$1" && $output = *"$2"* ]]
}

receives() {
    for _ in {1..120}; do
        [[ $(wardpost --home bob chats) != *"$1"* ]] || return 0
        sleep 1
    done
    return 1
}

# An ordinary user unpacks it with a strict umask, in a folder with a space. The older version has three more files.
as_nobody=(setpriv --reuid nobody --regid nogroup --clear-groups)
new="/tmp/new version" old=/tmp/old
umask 077
chmod 644 /tmp/*.tar.gz
"${as_nobody[@]}" mkdir "$new"
"${as_nobody[@]}" tar -C "$new" --strip-components=1 -xf /tmp/*.tar.gz
cp -a "$new" $old
echo 0.0.1+1 >$old/VERSION
mkdir $old/share/wardpost/obsolete
touch $old/{bin/wardpost-obsolete,lib/systemd/system/wardpost-obsolete.service,share/wardpost/obsolete/file}
(cd $old && find bin include lib share install VERSION -type f -exec sha256sum {} + >SHA256SUMS)
find /usr /opt ! -type d | sort >/tmp/before

fails_with 77 "as root" "${as_nobody[@]}" "$new/install"
fails_with 64 Usage "$new/install" --purge
mkdir -p /tmp/package/DEBIAN
printf '%s\n' 'Package: wardpost-tools' 'Version: 1' 'Architecture: all' 'Maintainer: m' 'Description: d' >/tmp/package/DEBIAN/control
chmod -R 755 /tmp/package
dpkg-deb --build /tmp/package
dpkg --install /tmp/package.deb
fails_with 65 "apt-get purge wardpost-tools" "$new/install"
dpkg --purge wardpost-tools
mkdir -p /usr/share/wardpost/ansible/__pycache__
touch /usr/share/wardpost/{theirs,ansible/__pycache__/plan.pyc}
fails_with 65 "another installation" "$new/install"
rm /usr/share/wardpost/theirs

$old/install
[ "$(cat /opt/wardpost/VERSION)" = 0.0.1+1 ]
[ -z "$(find /opt/wardpost /usr/lib/*/wardpost.conf /usr/lib/systemd/*/wardpost* ! -type l \
    \( ! -user root -o ! -group root -o ! \( -perm 755 -o -perm 644 -type f \) \))" ]
id wardpost-{router,gateway,bridge,journal,console}
[[ $(id -Gn wardpost-sign-in) = *wardpost-console* ]]
[ "$(stat -c '%a %G' /etc/wardpost/bridge)" = "750 wardpost-bridge" ]
for program in /usr/bin/wardpost{,ctl,-router,-gateway,-bridge,-bench,-check} /usr/lib/wardpost/wardpost-call; do
    "${as_nobody[@]}" "$program" --version
done
wardpost-journal --help
# As an SELinux transition may, the setgid bit makes the loader ignore $ORIGIN.
install -m 2755 /opt/wardpost/bin/wardpost-router /tmp/secure-router
"${as_nobody[@]}" /tmp/secure-router --version
ls -L /usr/share/wardpost/{web/index.html,ansible/site.yml,relay} /usr/share/doc/wardpost/{index.html,components.txt} \
    /usr/include/wardpost.h /usr/lib/systemd/system/wardpost-{router.service,backup.timer} /usr/share/man/man1/wardpost.1
[[ $(ldconfig -p) = *libwardpost.so.0* && $(ldd /usr/lib/libwardpost.so.0) = *bundled/libjansson* ]]

mkdir -p /var/lib/wardpost-router
cd /var/lib/wardpost-router || exit
wardpostctl playground up --bridge
for user in alice bob; do
    wardpost --home $user enrol "$(wardpostctl enrol $user | sed -n 's/^ *wardpost enrol //p')"
done
wardpost --home alice send bob "first message" --lane stat
receives "first message"
router=$(wardpostctl playground status | awk '$1 == "router-1" { print $2 }')

# A damaged copy changes nothing.
mv "$new/bin/wardpost-check" /tmp
fails_with 65 damaged "$new/install"
mv /tmp/wardpost-check "$new/bin"
[ "$(cat /opt/wardpost/VERSION)" = 0.0.1+1 ]
[ "$(readlink "/proc/$router/exe")" = /opt/wardpost/bin/wardpost-router ]

# An upgrade is killed while it replaces files, and the next run completes it.
setsid "$new/install" &
while [ "$(readlink "/proc/$router/exe")" = /opt/wardpost/bin/wardpost-router ]; do kill -0 $!; done 2>/dev/null
kill -KILL -- -$!
wait $! || true
[ ! -e /opt/wardpost/VERSION ]
flock /opt/wardpost true
"$new/install"
cmp "$new/VERSION" /opt/wardpost/VERSION
(cd /opt/wardpost && sha256sum --check --quiet SHA256SUMS)
[ -z "$(find /opt /usr -name '*obsolete*' -path '*wardpost*' -o -path '*wardpost*.new')" ]
[[ $(readlink "/proc/$router/exe") = *" (deleted)" ]]
wardpost --home alice send bob "second message"
receives "second message"

wardpost --home bob stop
wardpost --home alice send bob "queued message"
wardpost --home alice stop
wardpostctl playground down
wardpostctl keygen cluster /etc/wardpost/cluster.key
find /etc/wardpost /var/lib/wardpost-router -type f -exec sha256sum {} + >/tmp/sums
/opt/wardpost/install --remove
"$new/install" --remove
find /usr /opt ! -type d | sort | diff /tmp/before -
sha256sum --quiet --check /tmp/sums

"$new/install"
wardpostctl playground up
receives "queued message"
