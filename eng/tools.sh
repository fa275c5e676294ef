# shellcheck shell=bash disable=SC2154,SC2034 # the scripts that source this file set root, and read the lists
# The programs that only tests use. Sourced after eng/machine.sh. Those that are not installed as packages go into artifacts.

debian_needs=(mmdebstrap:mmdebstrap /usr/share/keyrings/debian-archive-keyring.gpg:debian-archive-keyring)
machine_needs=("${debian_needs[@]}" qemu-system-x86_64:qemu-system-x86 qemu-img:qemu-utils ssh:openssh-client)
network_needs=(socat:socat ping:iputils-ping conntrack:conntrack)
test_needs=(
    "${debian_needs[@]}" slirp4netns:slirp4netns fuse-overlayfs:fuse-overlayfs pgrep:procps runc:runc openssl:openssl
    ssh-agent:openssh-client shellcheck:shellcheck newuidmap:uidmap git:git xz:xz-utils skopeo:skopeo
    iptables-nft:iptables "${network_needs[@]}" curl:curl pebble:pebble /usr/bin/mypy:mypy chromium:chromium python3/docker:python3-docker
    /usr/aarch64-linux-gnu/include/linux:linux-libc-dev-arm64-cross pytest-3:python3-pytest faketime:faketime
    cfssl:golang-cfssl mkfs.xfs:xfsprogs
)

clients=$root/artifacts/clients
unpacked=$root/artifacts/tools
dockerode_version=5.0.1

can_install() { [ "$(id -u)" -eq 0 ] && is_there apt-get; }

has_plugins() { [ -x "$DOCKER_PLUGINS/docker-buildx" ] && [ -x "$DOCKER_PLUGINS/docker-compose" ]; }

# Our client is compared with this version. conda-forge's build does not know its own.
has_docker_28() { [[ -x $clients/docker/bin/docker || $(docker --version 2>/dev/null) == 'Docker version 28.'* ]]; }

# Lets the tests find what is fetched, now or in an earlier run.
use_tools() {
    PATH=$clients/docker/bin:$clients/node/bin:$PATH:/usr/sbin:$unpacked/usr/bin
    export DOCKERODE=$clients/dockerode-$dockerode_version/node_modules/dockerode DOCKER_PLUGINS
    for DOCKER_PLUGINS in /usr/{libexec,lib}/docker/cli-plugins "$clients/docker-plugins/bin"; do
        if has_plugins; then break; fi
    done
}

# unpack_missing PROGRAM PACKAGE: for a package of Debian whose installation would enable a service.
unpack_missing() {
    local work
    ! is_there "$1" || return 0
    say "fetching $1"
    work=$(mktemp -d)
    apt_get update
    (cd "$work" && apt_get download "$2")
    dpkg-deb -x "$work"/*.deb "$unpacked"
    rm -r "$work"
}

# from_conda FOLDER PACKAGE...: for what Debian 12 lacks. Fails with its reason.
from_conda() {
    is_there micromamba || { say "this machine lacks ${*:2}: install that, or micromamba, which then fetches it" && return 1; }
    say "fetching ${*:2}"
    rm -rf "$1"
    timeout 300 micromamba create -q -y -p "$1" -c conda-forge --override-channels "${@:2}" >&2
}

fetch_linter() {
    PATH+=:$root/artifacts/linters/$1/bin
    is_there "$1" || from_conda "$root/artifacts/linters/$1" "$1"
}

has_node_26() { [[ $(node --version 2>/dev/null) =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= 26)) && is_there npm; }

provide_node() {
    PATH=$clients/node/bin:$PATH
    has_node_26 || from_conda "$clients/node" nodejs=26
}

# in_release COMMIT ARGUMENT...: runs ./swarm in a clone of an earlier release, below artifacts. Those up to 1.4 need the .NET SDK 10.
in_release() {
    local clone=$root/artifacts/release-$1 sdk=$root/artifacts/dotnet-10
    [ -d "$clone" ] || { git clone --quiet --no-checkout "$root" "$clone" && git -C "$clone" checkout --quiet "$1"; } || return 1
    dotnet --list-sdks | grep '^10\.' >/dev/null || [ -x "$sdk/lib/dotnet/dotnet" ] || from_conda "$sdk" dotnet=10 || return 1
    if [ -d "$sdk" ]; then local -x DOTNET_ROOT=$sdk/lib/dotnet; fi
    # The global.json of the current directory chooses the SDK.
    env --chdir "$clone" ./swarm "${@:2}"
}

fetch_dockerode() {
    local stage=$clients/.stage
    say "fetching dockerode"
    rm -rf "$stage"
    mkdir -p "$stage"
    timeout 300 npm install --prefix "$stage" --loglevel error --ignore-scripts --no-audit --no-fund "dockerode@$dockerode_version" >&2 &&
        mv -T "$stage" "$clients/dockerode-$dockerode_version"
}

# provide_tools MAY_SKIP: installs or fetches them all. If tests may skip themselves, it continues without some.
provide_tools() {
    local is_complete=yes
    if [ "$1" = yes ] && ! can_install; then return 0; fi
    install_missing "${test_needs[@]}"
    unpack_missing docker-registry docker-registry
    unpack_missing prometheus-alertmanager prometheus-alertmanager
    has_docker_28 || from_conda "$clients/docker" docker-cli=28.3 || is_complete=no
    unpack_missing docker docker.io
    has_plugins || from_conda "$clients/docker-plugins" docker-buildx docker-compose || is_complete=no
    provide_node || is_complete=no
    [ -d "$DOCKERODE" ] || fetch_dockerode || is_complete=no
    [ "$1" = yes ] || [ $is_complete = yes ] || die "no test may skip itself in this run, but tools are missing (see above)"
}
