namespace Swarm.EndToEnd.Hosts;

/// <summary>Runs labs in the shells and on the machines that users have.</summary>
public sealed class LabHostTests
{
    [Fact]
    public Task Umask_of_the_shell_does_not_reach_containers() =>
        FreshHost.ExpectAsync(
            """
            umask 077
            up
            swarm run --rm --user 101 --hostname box --volume /data busybox sh -c 'stat -c %a / /data; cat /etc/hostname'
            """,
            "755",
            "755",
            "box"
        );

    [Fact]
    public Task Roots_that_an_earlier_version_stored_under_a_strict_umask_are_repaired() =>
        FreshHost.ExpectAsync(
            """
            up
            swarm create --name old busybox stat -c %a / >&2
            chmod 700 data/labs/$lab/m1/data/{layers/*/diff,rootfs/*/upper}
            sed -i 's/,"HasExactRoot":true//' data/labs/$lab/m1/data/{layers,rootfs}/*/*.json
            swarm run --name deliberate busybox sh -c 'stat -c %a /; chmod 750 /' >&2
            swarm lab restart m1 >&2
            swarm run --rm busybox stat -c %a /
            swarm start --attach old
            swarm start --attach deliberate
            """,
            "755",
            "755",
            "750"
        );

    [Fact]
    public Task Down_removes_names_that_are_not_text_and_paths_of_any_length() =>
        FreshHost.ExpectAsync(
            """
            up
            swarm run --rm --volume odd:/v busybox sh -c 'touch "$(printf "/v/\377")"'
            (cd data/labs/$lab/m1/data/volumes/odd && mkdir -p "$(printf '%0100d/' {1..70})")
            swarm lab down >&2
            ls data/labs | wc -l
            """,
            "0"
        );

    [Fact]
    public Task User_needs_no_runtime_directory_and_finds_the_lab_from_a_shell_that_has_one() =>
        FreshHost.ExpectAsync(
            """
            as_user XDG_RUNTIME_DIR=/run swarm lab up $small >&2
            eval "$(as_user XDG_RUNTIME_DIR="$PWD/home" swarm lab use)"
            as_user swarm --host "$DOCKER_HOST" run --rm busybox echo hello
            as_user swarm lab down >&2
            """,
            "hello"
        );

    [Fact]
    public Task Lab_that_was_created_with_sudo_serves_that_user_and_no_other() =>
        FreshHost.ExpectAsync(
            """
            umask 077
            mkdir -p /run/swarm/labs
            SUDO_UID=$(id -u nobody) swarm lab up $small >&2
            SUDO_UID=$(id -u nobody) swarm ps 2>&1 || true
            swarm lab restart m1 >&2
            eval "$(as_user swarm lab use)"
            as_user swarm --host "$DOCKER_HOST" run --rm busybox echo hello
            as_user swarm lab kill m1 2>&1 || true
            stat -c '%U %G %a' "${DOCKER_HOST#unix://}"
            """,
            "Cannot connect .* For lab .* without sudo.*",
            "hello",
            ".*run 'swarm lab kill' with sudo, too",
            "nobody root 660"
        );

    [Fact]
    public Task Lab_runs_containers_on_an_overlay_root() =>
        FreshHost.ExpectAsync(
            """
            mkdir /run/{lower,upper,work}
            mount -t overlay -o lowerdir=/run/lower,upperdir=/run/upper,workdir=/run/work overlay /var/lib/swarm
            up
            swarm run --rm busybox sh -c 'echo hello > /file; cat /file'
            swarm lab down >&2
            ls /var/lib/swarm/labs | wc -l
            """,
            "hello",
            "0"
        );

    [Fact]
    public Task Container_without_privileges_is_told_the_option() =>
        FreshHost.ExpectAsync(
            """
            setpriv --bounding-set=-sys_admin --inh-caps=-sys_admin swarm lab up $small 2>&1 >/dev/null || true
            mount --bind -o ro /proc/sys /proc/sys
            swarm lab up $small 2>&1 >/dev/null || true
            """,
            "a lab needs .* --privileged",
            "a lab needs .* --privileged"
        );

    [Fact]
    public Task Disks_work_where_loop_devices_do_not_appear() =>
        FreshHost.ExpectAsync(
            """
            mkdir -p /run/dev/{shm,pts}
            cp -a /dev/{null,zero,full,random,urandom,tty,fd,loop-control} /run/dev
            mount --bind /run/dev /dev
            up --disk 200m
            swarm run --rm busybox echo hello
            rm /run/dev/loop[0-9]*
            swarm lab down >&2
            """,
            "hello"
        );

    [Fact]
    public Task Lab_in_which_no_container_starts_is_not_reported_as_up() =>
        FreshHost.ExpectAsync(
            """
            mkdir broken
            cp /usr/bin/crun real
            printf '#!/bin/sh\n[ "$1" = --version ] && exec %s --version\nexit 1\n' "$PWD/real" > broken/crun
            chmod +x broken/crun
            mount --bind broken/crun /usr/bin/crun
            swarm lab up $small 2>&1 >/dev/null | grep -oE 'is up|containers do not run'
            ls data/labs | wc -l
            """,
            "containers do not run",
            "0"
        );

    [Fact]
    public Task Refusal_without_root_names_one_thing_and_its_command() =>
        FreshHost.ExpectAsync(
            """
            echo other:100000:65536 > subids
            as_user swarm lab up $small 2>&1 >/dev/null || true
            """,
            "a lab without root needs a line in /etc/subuid .sudo usermod --add-subuids 165536-231071 nobody.*sudo"
        );

    [Fact]
    public Task Memory_limit_is_discarded_with_a_warning_where_the_kernel_has_none() =>
        FreshHost.ExpectAsync(
            """
            if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
                sed s/memory// /sys/fs/cgroup/cgroup.controllers > controllers
                mount --bind controllers /sys/fs/cgroup/cgroup.controllers
            else
                mount -t tmpfs tmpfs /sys/fs/cgroup/memory
            fi
            swarm daemon --data-root "$PWD/data" --cgroup-parent $lab >&2 &
            until swarm version >&2; do kill -0 $!; done
            tar -c subids | swarm import - plain >&2
            swarm create --name limited --memory 64m plain true 2>&1 >/dev/null
            swarm inspect --format '{{.HostConfig.Memory}}' limited
            swarm info --format '{{.MemoryLimit}}'
            """,
            "WARNING: .* Limitation discarded.",
            "0",
            "false"
        );

    [Fact]
    public Task Daemon_whose_rules_the_kernel_refuses_names_the_modules_in_a_short_message() =>
        FreshHost.ExpectAsync(
            """
            # A missing counter is refused with the same error as a missing module.
            mkdir old
            printf '#!/bin/sh\n[ "$1" != -f ] && exec %s "$@"\n' "$(command -v nft)" > old/nft
            printf 'sed "s/fib daddr type local/counter name absent/g" | %s "$@"\n' "$(command -v nft)" >> old/nft
            chmod +x old/nft
            echo 6.6.87.2-microsoft-standard-WSL2 > release
            mount --bind release /proc/sys/kernel/osrelease
            PATH=$PWD/old:$PATH timeout 60 swarm daemon --data-root "$PWD/data" --cgroup-parent $lab 2>&1 | tail -n 1
            """,
            ".{0,400}nft_fib_inet.*wsl --update.{0,600}"
        );

    [Fact]
    public Task Daemons_and_shims_keep_the_place_of_the_runtime() =>
        FreshHost.ExpectAsync(
            """
            DOTNET_ROOT_ARM64=/home/user/.dotnet up
            swarm run --detach --name box busybox sleep 600 >&2
            shim=$(awk '/^PPid/ { print $2 }' /proc/$(swarm inspect --format '{{.State.Pid}}' box)/status)
            grep -zc ^DOTNET_ROOT_ARM64= /proc/$shim/environ
            """,
            "1"
        );
}
