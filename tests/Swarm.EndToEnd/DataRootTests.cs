namespace Swarm.EndToEnd;

/// <summary>Starts a daemon on directories with files that it did not write.</summary>
public sealed class DataRootTests : IAsyncLifetime
{
    private const string Unique = "0123456789abcdef0123456789abcdef",
        Hash = Unique + Unique,
        ClusterId = "0123456789abcdefghijklmno",
        Precious = "root/volumes/pgdata/_data/f";
    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync();

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Theory]
    [InlineData("volumes/metadata.db")]
    [InlineData("image/btrfs/repositories.json")]
    [InlineData($"containers/{Hash}/config.v2.json")]
    [InlineData("100000.100000/volumes/metadata.db")]
    [InlineData("swarm/docker-state.json", "root/daemon.lock")]
    public async Task Root_of_Docker_is_refused_unchanged(string sign, params string[] others)
    {
        Write([Precious, "root/" + sign, .. others]);
        var before = await ListAsync();

        await using var daemon = DaemonProcess.Start(_environment, "d");

        Assert.Equal(1, await daemon.ExitAsync());
        Assert.Contains($"is a data root of Docker (it has {sign})", daemon.Log, StringComparison.Ordinal);
        Assert.Equal(before, await ListAsync());

        async Task<string> ListAsync() => (await Shell.RunAsync("find", [PathOf("root"), "-printf", "%p %m %C@\n"])).Output;
    }

    [Fact]
    public async Task Start_deletes_its_own_leftovers_and_reports_all_else()
    {
        (string Folder, string Own, string Unknown)[] places =
        [
            ("root/volumes", $".removing-{Unique}/_data/f", "pgdata/_data/f"),
            ("root/volumes", $".creating-{Unique}/volume.json", ".removing-later/f"),
            ("root/containers", $".creating-{Hash}/config.json.tmp", ".removing-later/f"),
            ("root/rootfs", $".tmp-{Unique}/upper/f", ".tmp-mine/f"),
            ("root/layers", $"tmp-{Unique}/diff/f", "tmp-mine/f"),
            ("root/blobs/ingest", Unique, "notes"),
            ("root/build", $"{Unique}-0/f", "release/f"),
            ("root/build-steps", Unique, "notes"),
            ("root/swarm", "managers", "stack.yaml"),
            ("root/swarm/certificates", "swarm-node.key", "shop.pem"),
            ("root/swarm/registry", "sha256/" + Hash, "docker/f"),
            ("x/shims", Hash + "/config.json", "mine/f"),
            ("x/network/netns", Hash, "notes"),
            ("x/network/endpoints", Hash + ".json.tmp", "notes.json"),
            ("x/network/places", $"{Hash}.{ClusterId}.tmp", "notes"),
            ("x/network/overlay/tables", ClusterId + ".tmp", "notes"),
        ];
        string[] own = [.. places.Select(place => $"{place.Folder}/{place.Own}")];
        string[] unknown =
        [
            .. places.Select(place => $"{place.Folder}/{place.Unknown}"),
            .. places.Select(place => $"{place.Folder}/lost+found/f"),
            "x/task-files/mine/f",
            "x/build-files/mine/f",
        ];
        Write([.. own, .. unknown]);

        await using var daemon = await DaemonProcess.RunAsync(_environment, "d");

        Assert.All(unknown, file => Assert.True(File.Exists(PathOf(file))));
        Assert.All(own, file => Assert.False(File.Exists(PathOf(file))));
        var report = await UntilDoctorAsync(daemon, "pgdata", isReported: true);
        Assert.All(places, place => Assert.Contains($"{place.Folder} has entries", report, StringComparison.Ordinal));
        Assert.DoesNotContain("lost+found", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Root_that_an_earlier_version_took_from_Docker_opens_and_keeps_its_volumes()
    {
        Write([Precious, "root/daemon.lock", "root/volumes/metadata.db", $"root/containers/{Hash}/config.v2.json"]);
        await using var daemon = await DaemonProcess.RunAsync(_environment, "d");

        var creation = await daemon.DockerAsync("volume", "create", "pgdata");
        await daemon.DockerOkAsync("volume", "rm", "--force", "pgdata");

        Assert.True(File.Exists(PathOf(Precious)));
        Assert.Contains("is not a volume of this daemon", creation.ToString(), StringComparison.Ordinal);
        await UntilDoctorAsync(daemon, "pgdata", isReported: true);
        Directory.Move(PathOf("root/volumes/pgdata"), PathOf("root/elsewhere"));
        await daemon.DockerOkAsync("volume", "create", "pgdata");
        await UntilDoctorAsync(daemon, "pgdata", isReported: false);
    }

    [Fact]
    public async Task Leave_deletes_every_file_of_the_cluster()
    {
        await using var daemon = await DaemonProcess.RunAsync(_environment, "d");
        await daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1", "--autolock");
        Write(["root/swarm/stack.yaml"]);

        await daemon.DockerOkAsync("swarm", "leave", "--force");

        Assert.Equal([PathOf("root/swarm/stack.yaml")], Directory.GetFileSystemEntries(PathOf("root/swarm")));
    }

    private Task<string> UntilDoctorAsync(DaemonProcess daemon, string name, bool isReported) =>
        daemon.UntilAsync($"doctor names {name}: {isReported}", async () =>
        {
            var report = (await _environment.InsideAsync(LabFixture.Binary, "-H", daemon.Host, "doctor")).Output;
            return report.Contains(name, StringComparison.Ordinal) == isReported ? report : null;
        });

    private string PathOf(string file) => Path.Combine(_environment.Folder, "d", file);

    private void Write(string[] files)
    {
        foreach (var path in files.Select(PathOf))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "text");
        }
    }
}
