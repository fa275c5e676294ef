using System.Runtime.CompilerServices;

namespace Swarm.EndToEnd.Hosts;

/// <summary>Runs ./swarm in a checkout without sources, with an SDK whose builds print who made them.</summary>
public sealed class LauncherTests
{
    private const string Checkout = """
        mkdir -p clone/{src,chaos/Swarm.Chaos} fakes
        cp -r "$sources"/{swarm,eng,Directory.*,global.json} clone
        chown -R nobody clone
        fake() { printf '#!/bin/bash\n%s\n' "$2" > "fakes/$1"; chmod 755 fakes "fakes/$1"; }
        fake dotnet 'case $1 in
            --list-sdks) echo 11.0.100 ;;
            --list-runtimes) echo "Microsoft.NETCore.App 11.0.0 [/sdk/shared/App]" ;;
            publish) until [ "$1" = -o ]; do shift; done; echo "exec echo built by $(id -un)" | install -D /dev/stdin "$2/swarm" ;;
            esac'
        export PATH=$PWD/fakes:$PATH XDG_CACHE_HOME=$PWD/cache
        trap - EXIT

        """;

    [Theory]
    [InlineData("fake uname 'echo Darwin';", "needs Linux, and this is Darwin: .*dev container.*")]
    [InlineData("fake uname '[ $1 = -s ] && echo Linux || echo 4.4.0-Microsoft';", "needs Linux 5.10.*wsl --update.*")]
    [InlineData("setpriv --bounding-set=-sys_admin --inh-caps=-sys_admin", "--privileged")]
    [InlineData("mount --bind -o ro /proc/sys /proc/sys;", "--privileged")]
    [InlineData("echo other:100000:65536 > subids; as_user", "usermod --add-subuids 165536-231071 nobody.*")]
    public Task What_cannot_work_is_refused_before_the_build(string prefix, string message) =>
        ExpectAsync($"{prefix} clone/swarm lab demo 2>&1 || echo refused", $"swarm: .*{message}\nrefused");

    [Theory]
    [InlineData("", "root")]
    [InlineData("as_user", "nobody")]
    public Task This_machine_is_accepted(string prefix, string user) => ExpectAsync($"{prefix} clone/swarm lab up", $"built by {user}");

    [Theory]
    [InlineData("flags : sse2 pni", "Swarm needs a processor of the level x86-64-v2.*\nrefused")]
    [InlineData("flags : sse2 sse4_2", "accepted")]
    [InlineData("Features : fp asimd", "accepted")]
    public Task Package_refuses_a_processor_that_cannot_run_the_program(string line, string result) =>
        ExpectAsync(
            $"""
            echo '{line}' > cpuinfo; mount --bind cpuinfo /proc/cpuinfo
            sh clone/eng/packaging/deb/preinst 2>&1 && echo accepted || echo refused
            """,
            result
        );

    [Fact]
    public Task Missing_module_is_named() =>
        ExpectAsync(
            """
            root=clone; . clone/eng/machine.sh; . clone/eng/preflight.sh
            printf 'kernel/%s.ko\n' overlay bridge veth vxlan nf_tables > modules.builtin
            printf 'kernel/nft_%s.ko.xz:\n' nat masq ct numgen reject_inet > modules.dep
            [ ! -e /proc/modules ] || mount --bind /dev/null /proc/modules
            (require_kernel 6.6.87.2-microsoft-standard-WSL2 .) 2>&1 || echo kernel/nft_fib_inet.ko: >> modules.dep
            require_kernel 6.6.114.1-microsoft-standard-WSL2 .
            """,
            "swarm: a lab needs the module nft_fib_inet, .*wsl --update.*"
        );

    [Theory]
    [InlineData("apt-get", "install crun iproute2 zlib1g-dev")]
    [InlineData("dnf", "install crun iproute zlib-devel")]
    [InlineData("pacman", "-S crun iproute2 zlib")]
    public Task Packages_have_the_names_of_the_distribution(string manager, string arguments) =>
        ExpectAsync(
            $$"""root=clone; . clone/eng/machine.sh; is_there() { [ $1 = {{manager}} ]; }; install_command crun iproute2 zlib1g-dev""",
            $"{manager} {arguments}"
        );

    [Fact]
    public Task Build_under_sudo_belongs_to_the_owner_of_the_checkout() =>
        ExpectAsync(
            """
            fake getent "echo nobody:x::::$PWD/home:"
            umask 077
            SUDO_UID=$(id -u nobody) clone/swarm lab up
            as_user clone/swarm lab use
            find clone ! -user nobody
            """,
            "built by nobody\nbuilt by nobody"
        );

    [Fact]
    public Task Sdk_in_the_home_directory_is_found() =>
        ExpectAsync("install -D fakes/dotnet home/.dotnet/dotnet; fake dotnet false; as_user clone/swarm version", "built by nobody");

    /// <summary>The project has no packages, so no source is asked.</summary>
    [Fact]
    public Task Second_package_source_does_not_stop_a_restore() =>
        ExpectAsync(
            """
            rm fakes/dotnet clone/Directory.Build.targets
            cd clone/src
            echo '<Project Sdk="Microsoft.NET.Sdk" />' > Swarm.Testing.csproj
            feeds='<clear /><add key="a" value="https://127.0.0.1:1/a" /><add key="b" value="https://127.0.0.1:1/b" />'
            echo "<configuration><packageSources>$feeds</packageSources></configuration>" > nuget.config
            dotnet restore --disable-build-servers >&2
            echo restored
            """,
            "restored"
        );

    internal static Task ExpectAsync(string script, string output, [CallerFilePath] string file = "") =>
        FreshHost.ExpectAsync($"sources='{Path.GetFullPath(Path.Combine(file, "../../../.."))}'\n{Checkout}{script}", output);
}
