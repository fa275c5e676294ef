# shellcheck shell=bash
# Unpacks the programs that Swarm is compared with into artifacts/peers. Source eng/machine.sh first.
peers=${root:?}/artifacts/peers

# Each of these functions fills a directory, which gets its name only when it is complete.
fetch_docker() {
    local mirror name
    mapfile -t mirror < <("$root/eng/debian-archive")
    mmdebstrap --quiet --variant=extract --include=docker.io,iptables,procps "${DOCKER_SUITE:-trixie}" "$1" "${mirror[@]}" || return
    for name in ip{,6}tables{,-save,-restore}; do ln -s xtables-nft-multi "$1/usr/sbin/$name"; done
}

# Only Debian's unstable suite has a version that works in batches. It runs with the C library of Debian 12.
# That suite's signed index expires after a week, and a mirror's may be older.
fetch_wireguard() {
    local mirror
    mapfile -t mirror < <("$root/eng/debian-archive")
    mmdebstrap --quiet --variant=extract --include=wireguard-go --aptopt='Acquire::Check-Valid-Until "false"' sid "$1" "${mirror[@]}"
}

fetch_programs() { micromamba create -q -y -p "$1" -c conda-forge --override-channels docker-{cli,buildx,compose} traefik caddy; }

fetch() {
    [ ! -d "$peers/$1" ] || return 0
    say "fetching the peers: $1"
    rm -rf "$peers/.stage"
    mkdir -p "$peers"
    "fetch_$1" "$peers/.stage" >&2 && mv "$peers/.stage" "$peers/$1"
}

# Sets DOCKER_NODE to a program that runs Docker's daemon as a node of a lab.
provide_docker_node() {
    fetch docker || return
    export DOCKER_NODE=$peers/docker/node
    install "$root/tests/Swarm.Benchmarks/docker-node" "$DOCKER_NODE"
}

# conda-forge's buildx does not know its version, without which Compose refuses it. A script reports that of its package.
provide_plugins() {
    local plugins=$peers/config/cli-plugins version
    version=$(basename "$peers"/programs/conda-meta/docker-buildx-*.json | cut -d - -f 3)
    mkdir -p "$plugins"
    ln -sf "$peers/programs/bin/docker-compose" "$plugins"
    install /dev/stdin "$plugins/docker-buildx" <<END
#!/bin/sh
[ "\$1" = docker-cli-plugin-metadata ] || exec "$peers/programs/bin/docker-buildx" "\$@"
echo '{"SchemaVersion": "0.1.0", "Vendor": "Docker Inc.", "Version": "v$version"}'
END
}
