Name: swarm-engine
Version: %{swarm_version}
Release: 1
Summary: Container runtime for small clusters
License: See /usr/share/doc/swarm-engine
Requires: glibc >= %{swarm_glibc}, openssl-libs, ca-certificates, crun, nftables, iproute, tzdata
Requires(post): shadow-utils
Recommends: busybox, e2fsprogs, git-core, iproute-tc, procps-ng, shadow-utils, slirp4netns, util-linux, xz
AutoReqProv: no

# Stripping would remove the version from the end of the program.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

%description
Swarm runs containers, joins machines into a cluster, places replicated
services on them and replaces what fails. It implements the Docker Engine API.

%install
cp -a %{swarm_files}/etc %{swarm_files}/usr %{buildroot}

%pre
if [ -e /usr/local/lib/swarm/files ]; then
    echo "Swarm is installed in /usr/local, which would hide this package. Run /usr/local/lib/swarm/uninstall first." >&2
    exit 1
fi
if grep -q '^flags' /proc/cpuinfo && ! grep -qw sse4_2 /proc/cpuinfo; then
    echo "Swarm needs a processor of the level x86-64-v2. In a virtual machine, choose another processor type than kvm64 or qemu64." >&2
    exit 1
fi

%post
if [ "$1" -eq 1 ]; then /usr/lib/swarm/setup install; else /usr/lib/swarm/setup upgrade; fi

%preun
[ "$1" -ne 0 ] || /usr/lib/swarm/teardown

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload

%files
%defattr(-,root,root,-)
%dir /etc/needrestart
%dir /etc/needrestart/conf.d
%config(noreplace) /etc/needrestart/conf.d/swarm.conf
/usr/bin/*
/usr/lib/swarm
/usr/lib/systemd/system/swarm-nightly.service
/usr/lib/systemd/system/swarm-nightly.timer
/usr/lib/systemd/system/swarm.service
/usr/share/bash-completion/completions/swarm
/usr/share/doc/swarm-engine
/usr/share/fish/vendor_completions.d/swarm.fish
/usr/share/man/man1/*
/usr/share/zsh/site-functions/_swarm
