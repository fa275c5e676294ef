# What this machine must have. Sourced by ./swarm and ./test; expects $root.
# Progress goes to standard error: standard output belongs to the command that the user asked for.

# This comes first, because the bash of macOS cannot read the other scripts.
if [ "$(uname -s)" != Linux ]; then
    echo "swarm: Swarm needs Linux, and this is $(uname -s): open this directory in a dev container (docs/reference/labs.md)" >&2
    exit 1
fi

. "$root/eng/version.sh"
. "$root/eng/build.sh"

say() { printf 'swarm: %s\n' "$*" >&2; }

die() {
    say "$*"
    exit 1
}

# command:Debian package, one a line; python3/MODULE is one of Python's, /PATH a file. The first group builds, and the second runs a node.
build_needs=(clang:clang)
node_needs=(crun:crun nft:nftables ip:iproute2 busybox:busybox-static mkfs.ext4:e2fsprogs)

# Debian's modules are those of Debian's python3, which need not be the first on the PATH.
is_there() {
    case $1 in
    python3/*) (cd / && { python3 -c "import ${1#*/}" || /usr/bin/python3 -c "import ${1#*/}"; }) ;;
    /*) [ -e "$1" ] ;;
    *) command -v "$1" || [ -x "/usr/sbin/$1" ] ;;
    esac >/dev/null 2>&1
}

missing_packages() {
    local need packages=()
    for need in "$@"; do
        is_there "${need%%:*}" || packages+=("${need#*:}")
    done
    printf '%s\n' "${packages[@]}"
}

# The busybox that goes into the lab's image runs in an empty root: a dynamically linked one cannot.
busybox_is_static() {
    command -v busybox >/dev/null 2>&1 && ! LC_ALL=C ldd "$(command -v busybox)" >/dev/null 2>&1
}

is_sdk() { "$1" --list-sdks 2>/dev/null | grep '^11\.' >/dev/null; }

# Microsoft's script installs into ~/.dotnet and leaves the PATH alone, and sudo resets both the PATH and HOME.
require_sdk() {
    local folder
    is_sdk dotnet && return 0
    for folder in "${DOTNET_ROOT-}" "${HOME-}/.dotnet" "$(caller_home)/.dotnet"; do
        is_sdk "$folder/dotnet" || continue
        export DOTNET_ROOT=$folder PATH=$folder:$PATH
        return 0
    done
    die "the .NET SDK 11 is missing: install it (https://dot.net/11) so that 'dotnet --list-sdks' lists an 11.x"
}

# The packages whose names differ from Debian's.
declare -gA package_names=(
    [dnf/busybox-static]=busybox [pacman/busybox-static]=busybox
    [dnf/conntrack]=conntrack-tools [pacman/conntrack]=conntrack-tools
    [dnf/iproute2]=iproute
    [dnf/iputils-ping]=iputils [pacman/iputils-ping]=iputils
    [dnf/openssh-client]=openssh-clients [pacman/openssh-client]=openssh
    [dnf/procps]=procps-ng [pacman/procps]=procps-ng
    [dnf/uidmap]=shadow-utils [pacman/uidmap]=shadow
    [dnf/xz-utils]=xz [pacman/xz-utils]=xz
    [dnf/zlib1g-dev]=zlib-devel [pacman/zlib1g-dev]=zlib
)

# install_command DEBIAN_PACKAGE...: prints the command that installs them on this machine, or else on Debian.
install_command() {
    local package words=(apt-get install)
    if ! is_there apt-get; then
        if is_there dnf; then words=(dnf install); elif is_there pacman; then words=(pacman -S); fi
    fi
    for package; do words+=("${package_names[${words[0]}/$package]-$package}"); done
    [ "$(id -u)" -eq 0 ] || words=(sudo "${words[@]}")
    # Red Hat and its rebuilds have busybox only in EPEL.
    if [[ " ${words[*]} " == *" dnf "*" busybox "* && ! -e /etc/fedora-release ]]; then
        words+=("  # first enable EPEL, which has busybox")
    fi
    echo "${words[*]}"
}

# install_missing NEED...: installs what is absent when this is Debian and we are root, else says what to install.
install_missing() {
    local packages=() line
    while read -r line; do [ -n "$line" ] && packages+=("$line"); done < <(missing_packages "$@")
    [ -e /usr/include/zlib.h ] || packages+=(zlib1g-dev)
    busybox_is_static || [[ " ${packages[*]-} " == *" busybox-static "* ]] || packages+=(busybox-static)
    [ ${#packages[@]} -eq 0 ] && return 0
    if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null 2>&1; then
        die "this machine lacks packages. Install them and run this again: $(install_command "${packages[@]}")"
    fi
    say "installing ${packages[*]}"
    apt_get update
    apt_get install -y --no-install-recommends "${packages[@]}"
}

apt_get() {
    local log
    log=$(mktemp)
    if ! DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 "$@" >"$log" 2>&1; then
        cat "$log" >&2
        rm -f "$log"
        die "apt-get $1 failed (its output is above)"
    fi
    rm -f "$log"
}
