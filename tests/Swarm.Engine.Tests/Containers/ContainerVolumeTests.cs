using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Volumes;
using Swarm.Images;

namespace Swarm.Engine.Tests.Containers;

/// <summary>Checks the volumes and bind mounts of real containers.</summary>
public sealed class ContainerVolumeTests
{
    [Fact]
    public async Task Volume_subpath_is_filled_from_the_image_and_cannot_escape_the_volume()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var data = fixture.Engine.Volumes.DataPath("vol");
        fixture.Engine.Volumes.Create(new VolumeCreateRequest { Name = "vol" }, anonymous: false);
        Directory.CreateDirectory(Path.Combine(data, "part"));
        File.CreateSymbolicLink(Path.Combine(data, "out"), "/");
        var (exit, _) = await fixture.RunToEndAsync("true", new HostConfig { Mounts = [Bin("part")] });
        Assert.Equal((0, true), (exit, File.Exists(Path.Combine(data, "part/busybox"))));
        var refused = await fixture.CreateAsync("true", new HostConfig { Mounts = [Bin("out")] });
        Assert.Contains(
            "escapes the base directory",
            (await Assert.ThrowsAsync<EngineException>(() => fixture.Engine.Lifecycle.StartAsync(refused, CancellationToken.None))).Message,
            StringComparison.Ordinal
        );

        static MountRequest Bin(string part) =>
            new()
            {
                Type = "volume",
                Source = "vol",
                Target = "/bin",
                VolumeOptions = new VolumeOptions { Subpath = part },
            };
    }

    [Fact]
    public async Task Submounts_of_a_read_only_bind_are_read_only_where_the_kernel_can_do_it()
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        var below = folder.Make("below");
        Tar.Run("mount", "-t", "tmpfs", "tmpfs", below);
        try
        {
            await using var fixture = await EngineFixture.StartAsync();
            var bind = new MountRequest
            {
                Type = "bind",
                Source = Path.GetDirectoryName(below),
                Target = "/x",
                ReadOnly = true,
            };
            var forced = new HostConfig { Mounts = [bind with { BindOptions = new BindOptions { ReadOnlyForceRecursive = true } }] };
            if (Environment.OSVersion.Version < new Version(5, 12))
            {
                var refusal = await Assert.ThrowsAsync<EngineException>(() => fixture.CreateAsync("true", forced));
                Assert.EndsWith("need Linux 5.12 or later", refusal.Message, StringComparison.Ordinal);
                return;
            }

            foreach (
                var host in new[]
                {
                    new HostConfig { Mounts = [bind] },
                    forced,
                    new HostConfig { Binds = [$"{bind.Source}:/x:ro"] },
                }
            )
            {
                Assert.Equal(1, (await fixture.RunToEndAsync("echo > /x/below/f || exit 1", host)).ExitCode);
            }

            var shallow = new HostConfig { Mounts = [bind with { BindOptions = new BindOptions { ReadOnlyNonRecursive = true } }] };
            Assert.Equal(0, (await fixture.RunToEndAsync("echo > /x/below/f && ! echo > /x/f", shallow)).ExitCode);
            foreach (
                var options in new[]
                {
                    new BindOptions { ReadOnlyNonRecursive = true },
                    new BindOptions { ReadOnlyForceRecursive = true },
                }
            )
            {
                var writable = new HostConfig { Mounts = [bind with { ReadOnly = false, BindOptions = options }] };
                Assert.Equal(400, (await Assert.ThrowsAsync<EngineException>(() => fixture.CreateAsync("true", writable))).Status);
            }
        }
        finally
        {
            Tar.Run("umount", "-l", below);
        }
    }

    [Fact]
    public async Task Shared_anonymous_volume_survives_the_removal_of_one_container()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var first = await fixture.Engine.CreateAsync(
            "first",
            new ContainerCreateRequest
            {
                Image = "busybox",
                Cmd = ["/bin/busybox", "true"],
                Volumes = new() { ["/v"] = new() },
                HostConfig = new HostConfig { NetworkMode = "host" },
            },
            CancellationToken.None
        );
        var second = await fixture.CreateAsync("true", new HostConfig { VolumesFrom = ["first:ro"] });
        var mount = Assert.Single(second.Record.Mounts);
        Assert.Equal((first.Record.Mounts[0].Name, true), (mount.Name, mount.ReadOnly));
        await fixture.Engine.RemoveAsync(first, false, removeVolumes: true, CancellationToken.None);
        Assert.NotNull(fixture.Engine.Volumes.Find(mount.Name));
        await fixture.Engine.RemoveAsync(second, false, removeVolumes: true, CancellationToken.None);
        Assert.Null(fixture.Engine.Volumes.Find(mount.Name));
    }

    [Fact]
    public async Task Last_container_of_volumes_from_takes_precedence()
    {
        await using var fixture = await EngineFixture.StartAsync();
        foreach (var name in new[] { "first", "last" })
        {
            await fixture.Engine.CreateAsync(
                name,
                new ContainerCreateRequest
                {
                    Image = "busybox",
                    Cmd = ["/bin/busybox", "true"],
                    HostConfig = new HostConfig { NetworkMode = "host", Binds = [$"{name}:/v"] },
                },
                CancellationToken.None
            );
        }

        var both = await fixture.CreateAsync("true", new HostConfig { VolumesFrom = ["first", "last"] });
        Assert.Equal("last", Assert.Single(both.Record.Mounts).Name);
    }

    [Fact]
    public async Task Volume_name_is_limited_to_255_characters()
    {
        await using var fixture = await EngineFixture.StartAsync();
        Assert.Equal(255, fixture.Engine.Volumes.Create(new() { Name = new string('a', 255) }, anonymous: false).Name.Length);
        var refusal = Assert.Throws<EngineException>(() =>
            fixture.Engine.Volumes.Create(new() { Name = new string('a', 256) }, anonymous: false)
        );
        Assert.Equal((400, $"create {new string('a', 32)}...: file name too long"), (refusal.Status, refusal.Message));
    }

    [Fact]
    public async Task Volume_with_a_deleted_folder_can_be_removed_and_recreated()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var volumes = fixture.Engine.Volumes;
        volumes.Create(new() { Name = "data" }, anonymous: false);
        Directory.Delete(Path.GetDirectoryName(volumes.DataPath("data"))!, recursive: true);
        volumes.Remove("data");
        Assert.Null(volumes.Find("data"));
        volumes.Create(new() { Name = "data" }, anonymous: false);
        Assert.True(Directory.Exists(volumes.DataPath("data")));
    }

    [Fact]
    public async Task Volume_keeps_its_data_and_cannot_be_removed_while_in_use()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var host = new HostConfig { Binds = ["kept:/data"] };
        var writer = await fixture.CreateAsync("echo x > /data/f", host);
        var exit = writer.NextExit;
        await fixture.Engine.Lifecycle.StartAsync(writer, CancellationToken.None);
        Assert.Equal(0, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
        Assert.Equal(409, Assert.Throws<EngineException>(() => fixture.Engine.VolumeUsers.Remove("kept", force: false)).Status);
        Assert.Equal("x\n", await File.ReadAllTextAsync(Path.Combine(fixture.Engine.Volumes.DataPath("kept"), "f")));
        await fixture.Engine.RemoveAsync(writer, false, removeVolumes: true, CancellationToken.None);
        Assert.NotNull(fixture.Engine.Volumes.Find("kept"));
        fixture.Engine.VolumeUsers.Remove("kept", force: false);
        Assert.Null(fixture.Engine.Volumes.Find("kept"));
    }

    [Fact]
    public async Task Volume_of_a_container_being_created_cannot_be_removed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        fixture.Engine.Volumes.Create(new() { Name = "kept" }, anonymous: false);
        EngineException? refusal = null;
        fixture.RootMounted = () =>
        {
            refusal ??= Assert.Throws<EngineException>(() => fixture.Engine.VolumeUsers.Remove("kept", force: false));
            Assert.Empty(fixture.Engine.VolumeUsers.Prune(_ => true).Removed);
        };
        await fixture.CreateAsync("true", new HostConfig { Binds = ["kept:/data"] });
        fixture.RootMounted = () => { };
        Assert.Equal(409, refusal?.Status);
    }
}
