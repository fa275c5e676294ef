using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Tests.Containers;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Runtime;

/// <summary>Settings that one runtime or version would ignore without an error have the same effect with crun and runc.</summary>
public sealed class RuntimeTests : IDisposable
{
    private static readonly string[] Runtimes = ["crun", "runc"];
    private readonly TemporaryFolder _folder;

    public RuntimeTests()
    {
        Requires.Root();
        Requires.Programs("/usr/sbin/runc");
        _folder = new();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Every_container_has_a_seccomp_filter_after_one_was_cached()
    {
        await using var fixture = await StartAsync();
        foreach (var runtime in Runtimes.Prepend("crun"))
        {
            var (_, output) = await fixture.RunToEndAsync("grep Seccomp: /proc/self/status", new HostConfig { Runtime = runtime });
            Assert.Equal($"{runtime} Seccomp:\t2\n", $"{runtime} {output}");
        }
    }

    [Fact]
    public async Task Ordinary_user_can_open_its_output_by_name_and_has_the_domain_name()
    {
        await using var fixture = await StartAsync();
        foreach (var runtime in Runtimes)
        {
            var request = Request("cat /proc/sys/kernel/domainname >/dev/stdout", runtime) with { User = "1000", Domainname = "a.test" };
            Assert.Equal((0, "a.test\n"), await fixture.RunToEndAsync(request));
        }
    }

    [Fact]
    public async Task Later_mount_of_the_host_appears_in_a_slave_bind_mount()
    {
        var shared = _folder.Make("shared");
        MountNamespace.MakeShared(shared);
        try
        {
            await using var fixture = await StartAsync();
            foreach (var runtime in Runtimes)
            {
                var host = new HostConfig { Runtime = runtime, Binds = [$"{shared}:/shared:rslave"] };
                var container = await fixture.RunAsync("sleep 1000", host);
                MountNamespace.MountNew("tmpfs", "later", Directory.CreateDirectory(Path.Combine(shared, runtime)).FullName, "");
                Assert.Contains(
                    $"later /shared/{runtime} ",
                    await File.ReadAllTextAsync($"/proc/{container.State.Pid}/mounts"),
                    StringComparison.Ordinal
                );
            }
        }
        finally
        {
            MountNamespace.DetachLazy(shared);
        }
    }

    [Fact]
    public async Task Input_that_arrives_before_the_terminal_reaches_the_process()
    {
        await using var fixture = await StartAsync();
        foreach (var runtime in Runtimes)
        {
            var request = Request("read line; test $line = early", runtime) with { Tty = true, OpenStdin = true };
            var container = await fixture.Engine.CreateAsync("", request, CancellationToken.None);
            var exit = container.NextExit;
            await using var client = new DuplexMemory("early\n");
            var session = await fixture.Engine.Streams.AttachAsync(
                container,
                new AttachRequest(true, true, true, null),
                CancellationToken.None
            );
            var attached = session.RunAsync(client, CancellationToken.None);
            await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
            Assert.Equal(0, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
            await attached.WaitAsync(EngineFixture.Deadline);
        }
    }

    [Fact]
    public async Task Runtime_that_is_too_old_is_refused_until_it_is_replaced()
    {
        var program = _folder["crun"];
        Install("echo crun version 0.16");
        await using var fixture = await EngineFixture.StartAsync(options => With(options, "replaced", program));
        var host = new HostConfig { Runtime = "replaced" };
        var refusal = await Assert.ThrowsAsync<EngineException>(() => fixture.RunAsync("true", host));
        Assert.EndsWith("crun 0.16 is too old: install crun 0.17 or later", refusal.Message, StringComparison.Ordinal);

        Install("exec /usr/bin/crun \"$@\"");
        Assert.Equal((0, "runs\n"), await fixture.RunToEndAsync("echo runs", host));

        void Install(string script)
        {
            File.WriteAllText(program + ".new", $"#!/bin/sh\n{script}\n");
            File.SetUnixFileMode(program + ".new", UnixFileMode.UserRead | UnixFileMode.UserExecute);
            File.Move(program + ".new", program, overwrite: true);
        }
    }

    private static Task<EngineFixture> StartAsync() => EngineFixture.StartAsync(options => With(options, "runc", "/usr/sbin/runc"));

    private static EngineOptions With(EngineOptions options, string name, string path) =>
        options with
        {
            Runtimes = new RuntimeCatalog("crun", RuntimeCatalog.Crun.Programs.SetItem(name, new RuntimeProgram(path, []))),
        };

    private static ContainerCreateRequest Request(string script, string runtime) =>
        new()
        {
            Image = "busybox",
            Cmd = ["/bin/busybox", "sh", "-c", script],
            HostConfig = new HostConfig { Runtime = runtime, NetworkMode = "host" },
        };
}
