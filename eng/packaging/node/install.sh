#!/bin/sh
# Installs or upgrades Swarm in /usr/local, and starts the daemon. /usr/local/lib/swarm/uninstall removes it.
set -eu
umask 022
PATH=$PATH:/usr/sbin:/sbin
here=$(cd "$(dirname "$0")" && pwd)
record=/usr/local/lib/swarm

die() { echo "install.sh: $*" >&2 && exit 1; }

[ $# -eq 0 ] || die "takes no arguments; $record/uninstall removes Swarm"
[ "$(id -u)" -eq 0 ] || die "run it as root"
[ ! -e /usr/lib/swarm/setup ] || die "the package swarm-engine is installed: upgrade it with a newer package"
"$here/files/bin/swarm" --version ||
    die "the program does not run here: it needs the same processor type, on x86-64 of the level v2, and glibc" \
        "$(sh "$here/needed-glibc" "$here/files/bin/swarm")"

missing=
command -v crun >/dev/null || missing="$missing crun"
command -v nft >/dev/null || missing="$missing nftables"
command -v openssl >/dev/null || missing="$missing openssl"
[ -e /etc/ssl/certs/ca-certificates.crt ] || [ -e /etc/pki/tls/certs/ca-bundle.crt ] || missing="$missing ca-certificates"
[ -e /usr/share/zoneinfo/UTC ] || missing="$missing tzdata"
if command -v apt-get >/dev/null; then iproute=iproute2; else iproute=iproute; fi
command -v ip >/dev/null || missing="$missing $iproute"
if [ -z "$missing" ]; then
    :
elif command -v apt-get >/dev/null; then
    apt-get -qq update
    DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-install-recommends $missing
elif command -v dnf >/dev/null; then
    dnf -q install -y $missing
else
    die "install these first:$missing"
fi

# The list is written last, so an interrupted first installation is repeated as one.
if [ -e $record/files ]; then action=upgrade; else action=install; fi
cd "$here/files"
created=$(find . -mindepth 1 -type d | while read -r folder; do [ -d "/usr/local/$folder" ] || echo "$folder"; done)
find . -type d | (cd /usr/local && xargs mkdir -p)
echo "$created" >>$record/folders

# A rename replaces a program that runs.
find . -type f | LC_ALL=C sort >$record/files.new
while read -r file; do
    if [ -x "$file" ]; then mode=755; else mode=644; fi
    install -m $mode "$file" "/usr/local/$file.new"
    mv "/usr/local/$file.new" "/usr/local/$file"
done <$record/files.new
install "$here/uninstall" $record/uninstall
install -m 644 "$here/purge" $record/purge
# As with the packages, the administrator's own version stays.
rule=/etc/needrestart/conf.d/swarm.conf
if [ ! -e $rule ]; then
    install -D -m 644 "$here/needrestart.conf" $rule.new
    mv $rule.new $rule
fi
[ $action = install ] || LC_ALL=C comm -23 $record/files $record/files.new | (cd /usr/local && xargs rm -f)
$record/setup $action
mv $record/files.new $record/files
