# Runs inside a new Debian system that has the packages in /tmp and no source tree. tools/test-packages starts it.
# shellcheck shell=bash
set -o pipefail
apt-get -q update
apt-get -q install -y --no-install-recommends /tmp/*.deb
id wardpost-{router,gateway,bridge,journal,console}
ls /usr/share/man/man{1/wardpost{,ctl}.1,8/wardpost-{router,gateway,bridge,journal}.8}.gz /usr/share/bash-completion/completions/wardpost{,ctl} \
    /lib/systemd/system/wardpost-{router,gateway,bridge,clock-wait}.service /usr/lib/systemd/user/wardpost-agent.service \
    /lib/systemd/system/wardpost-{backup,directory}.{service,timer} \
    /lib/systemd/system/wardpost-{journal@,console,sign-in}.service \
    /usr/share/doc/{wardpost-{router,gateway,bridge,tools,client},libwardpost0}/third-party-notices \
    /usr/share/doc/wardpost/examples/nginx-console.conf /usr/share/wardpost/{web,console}/licenses.txt \
    /usr/share/doc/wardpost/{index.html,search/search_index.js,operator/install.{md,html}} \
    /usr/share/wardpost/{web/{index,help}.html,ansible/site.yml} /usr/include/wardpost.h /usr/lib/libwardpost.so
[ -z "$(find /etc/systemd -name 'wardpost*')" ] # Nothing is enabled before it is configured.
wardpost-journal --help

receives() {
    for _ in {1..120}; do
        [[ $(wardpost --home bob chats) != *"$1"* ]] || return 0
        sleep 1
    done
    return 1
}

# The playground is in the router's state directory, so that it shows whether data survives.
mkdir -p /var/lib/wardpost-router
cd /var/lib/wardpost-router || exit
wardpostctl playground up --bridge
for user in alice bob; do
    wardpost --home $user enrol "$(wardpostctl enrol $user | sed -n 's/^ *wardpost enrol //p')"
done
wardpost --home alice send bob "first message"
receives "first message"
apt-get -q install -y --no-install-recommends curl
curl -fsS --noproxy '*' "$(cat playground/bridge-1/url)/v1/messages" -d '{"to": "bob", "text": "from the bridge"}' \
    -H "Authorization: Bearer $(cat playground/credentials/hospital.token)"
receives "from the bridge"
wardpost --home bob stop
wardpost --home alice send bob "queued message"
wardpost --home alice stop
wardpostctl playground down
wardpostctl keygen cluster /etc/wardpost/cluster.key
find /etc/wardpost /var/lib/wardpost-router -type f -exec sha256sum {} + >/tmp/sums

version=$(dpkg-query -W -f '${Version}' wardpost-tools)
[ "$(wardpostctl --version)" = "wardpostctl ${version%%+*}" ]

# The upgrade is the same content under a higher version.
mkdir /tmp/next
for package in /tmp/*wardpost*.deb; do
    dpkg-deb --raw-extract "$package" "$package.d"
    sed -i "s/$version/$version.1/" "$package.d/DEBIAN/control"
    dpkg-deb -Znone --build "$package.d" /tmp/next
done
apt-get -q install -y --no-install-recommends /tmp/next/*.deb
[ "$(dpkg-query -W -f '${Version}' wardpost-router)" = "$version.1" ]
sha256sum --quiet --check /tmp/sums
apt-get -q purge -y '?name(wardpost)'
[ ! -e /usr/bin/wardpost-router ]
sha256sum --quiet --check /tmp/sums

apt-get -q install -y --no-install-recommends /tmp/next/*.deb
wardpostctl playground up
receives "queued message"
