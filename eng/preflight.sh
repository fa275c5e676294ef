# shellcheck shell=bash
# Refuses a machine that cannot run a lab, before a build of minutes. Sourced by ./swarm. In doubt, a check passes:
# the program has the last word (ContainerHost.cs, SessionObstacle.cs and MachineChecks.cs).

require_lab_support() {
    require_kernel "$(uname -r)"
    if [ "$(id -u)" -eq 0 ]; then require_privileges; else require_user_namespaces; fi
}

# require_kernel RELEASE [FOLDER_OF_MODULES]
require_kernel() {
    local release=$1 lists=${2:-/lib/modules/$1} module remedy="install your distribution's current standard kernel, and reboot"
    [[ ${release,,} != *microsoft* ]] || remedy="use WSL 2, and run 'wsl --update' in Windows"
    [[ $release != *-raspi ]] || remedy="install the package linux-modules-extra-raspi, and reboot"
    if [[ $release =~ ^([0-9]+)\.([0-9]+) ]] && ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] < 5010)); then
        die "a lab needs Linux 5.10, and this is $release: $remedy"
    fi
    # Containers and some virtual machines have no lists.
    [[ -r $lists/modules.builtin && -s $lists/modules.builtin && -r $lists/modules.dep ]] || return 0
    for module in overlay bridge veth vxlan nf_tables nft_nat nft_masq nft_ct nft_fib_inet nft_numgen nft_reject_inet; do
        grep -qF "/$module.ko" "$lists"/modules.{builtin,dep} || grep -qs "^$module " /proc/modules ||
            die "a lab needs the module $module, which Linux $release lacks: $remedy"
    done
}

require_privileges() {
    local bounding administration=$((1 << 12 | 1 << 21))
    bounding=$(sed -n 's/^CapBnd:\s*/0x/p' /proc/self/status)
    if (((${bounding:--1} & administration) != administration)) || [[ $(findmnt -no OPTIONS /proc/sys | tail -n 1) == ro,* ]]; then
        die "a lab needs CAP_SYS_ADMIN, CAP_NET_ADMIN and a writable /proc/sys: start this container with --privileged"
    fi
}

refuse_without_root() { die "a lab without root needs $1. Otherwise: run the command with sudo"; }

# require_setting NAME FORBIDDING_VALUE ALLOWING_VALUE
require_setting() { ! grep -qsx "$2" "/proc/sys/${1//.//}" || refuse_without_root "user namespaces (sudo sysctl $1=$3)"; }

# Only a failed trial refuses. The rest looks for its cause.
require_user_namespaces() {
    local kind free
    # A failed unshare can leave a child that keeps its output open, so nothing here waits for that output.
    if unshare --map-root-user --mount true >/dev/null 2>&1; then
        unshare --map-root-user --map-auto --mount true >/dev/null 2>&1 && return 0
    else
        require_setting user.max_user_namespaces 0 15000
        require_setting kernel.unprivileged_userns_clone 0 1
        require_setting kernel.apparmor_restrict_unprivileged_userns 1 0
        refuse_without_root "user namespaces, which a container gets with --privileged"
    fi
    [[ $(unshare --help) == *--map-auto* ]] || refuse_without_root "util-linux 2.38, which newer distributions have"
    is_there newuidmap || refuse_without_root "newuidmap ($(install_command uidmap))"
    for kind in subuid subgid; do
        grep -qsE "^($(id -un)|$(id -u)):" "/etc/$kind" && continue
        free=$(awk -F: -v end=100000 '$2 + $3 > end { end = $2 + $3 } END { printf "%.0f", end }' "/etc/$kind" 2>/dev/null) || free=100000
        refuse_without_root "a line in /etc/$kind (sudo usermod --add-${kind}s $free-$((free + 65535)) $(id -un))"
    done
}
