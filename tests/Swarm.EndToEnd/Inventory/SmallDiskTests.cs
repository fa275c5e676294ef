using System.Net.Sockets;

namespace Swarm.EndToEnd.Inventory;

/// <summary>Builds and pushes on a manager whose disk is small.</summary>
public sealed class SmallDiskTests : IAsyncLifetime
{
    private const string Build = """
        mkdir -p app; step='head -c 10m /dev/urandom >/code; echo version $N >/version'
        printf 'FROM busybox\nARG N\nRUN %s\nCMD ["httpd", "-f"]\n' "$step" >app/Dockerfile
        build() { n=$1; shift; swarm build -q --network none --build-arg N=$n "$@" app; }

        """;

    private readonly ScriptedLab _lab = new() { HasRealThresholds = true };

    public async ValueTask InitializeAsync() => await _lab.UpAsync(managers: 1, workers: 0, diskBytes: 320 << 20);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Builds_and_pushes_never_fill_the_disk_and_take_nothing_that_is_needed()
    {
        var image = $"{await _lab.OpenRegistryAsync()}/team/shop";
        await _lab.RunAsync(
            $$"""
            {{Build}}swarm registry enable --keep-tags 3
            build 0 -t shop; swarm service create -q --name shop --replicas 0 shop
            for n in 1 2; do build $n -t shop; swarm service update -q --image shop shop; done
            swarm run --name notes busybox sh -c 'echo mine >/notes'; swarm commit notes >commit; swarm rm notes
            """
        );
        for (var round = 1; round <= 6; round++)
        {
            await _lab.RunAsync(
                $"""
                {Build}for n in $(seq {round}0 {round}4); do
                    build $n -t shop -t {image}:$n; swarm push -q {image}:$n; swarm rmi {image}:$n
                done
                """
            );
        }

        Assert.Equal("mine", (await _lab.RunAsync("swarm run --rm $(cat commit) cat /notes")).Trim());
        await _lab.RunAsync("swarm service rollback -q --to 1 shop");
        await _lab.ExpectAsync("swarm service run shop cat /version", "version 0");
        await _lab.ExpectAsync($"swarm run --rm {image}:62 cat /version", "version 62");
        await _lab.ExpectAsync("swarm system df", "Build Cache", "Registry");
    }

    [Theory]
    [InlineData("")]
    [InlineData("--mount=type=cache,target=/fill")]
    public async Task Step_that_fills_the_disk_fails_and_leaves_room_for_the_others(string mount)
    {
        await _lab.RunAsync(
            $"""
            fill='mkdir -p /fill; while head -c 1m /dev/zero >>/fill/file; do sleep 0.02; done'
            mkdir app; printf 'FROM busybox\nRUN {mount} %s\n' "$fill" >app/Dockerfile
            write='while :; do head -c 99k /dev/zero >/row; sync /row; sleep 0.02; done'
            swarm service create -q --name db --restart-condition none busybox sh -ec "$write"
            """
        );

        await _lab.RefuseAsync("swarm build --network none app", "no space left on device: the build was stopped");

        await _lab.ExpectAsync("swarm service update -q --label-add after=build db; swarm service ls", "1/1");
        await _lab.RunAsync($"{Build}build 1");
    }

    [Fact]
    public async Task Build_keeps_its_cache_mount_between_its_steps_on_a_crowded_disk()
    {
        await _lab.RunAsync(
            """
            within m1 'fallocate -l $(($(df --output=avail . | tail -n 1) - 40000))k filler'; mkdir app
            mount='RUN --mount=type=cache,target=/target'
            printf '%s\n' 'FROM busybox' "$mount echo binary >/target/app" 'RUN sleep 7' "$mount cp /target/app /" >app/Dockerfile
            swarm build --network none app
            """
        );

        await _lab.ExpectAsync("echo $(swarm system df -v | grep -c cachemount) mounts.", "0 mounts.");
    }

    [Fact]
    public async Task Removal_frees_the_quota_and_the_disk_and_does_not_fail_a_backup()
    {
        var image = $"{await _lab.OpenRegistryAsync()}/team/shop";
        await _lab.RunAsync($"{Build}swarm registry enable --quota 25m; for n in 1 2 3; do build $n -t {image}:$n; done");
        await _lab.RunAsync($"swarm push -q {image}:1; swarm push -q {image}:2");
        await _lab.RefuseAsync($"swarm push -q {image}:3", "quota");

        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint($"{_lab.Folder}/relay"));
        listener.Listen();
        var removal = new Lazy<Task>(() => _lab.RunAsync("swarm registry rm team/shop:1"));
        _ = RelayAsync(listener, beforeBlob: removal);

        var backup = await _lab.RunAsync("swarm -H unix://$PWD/relay backup sets/ --all; swarm restore sets/ --all --verify");

        Assert.Contains("Reading the state again", backup, StringComparison.Ordinal);
        await _lab.RunAsync($"swarm push -q {image}:3; swarm registry rm team/shop:2 team/shop:3");
        await _lab.ExpectAsync("within m1 'echo $(find swarm/registry -size +1M | wc -l) files.'", "0 files.");
    }

    /// <summary>Passes connections to the manager until the listener is closed, and holds back the first request for a blob.</summary>
    private async Task RelayAsync(Socket listener, Lazy<Task> beforeBlob)
    {
        await using var client = new NetworkStream(await listener.AcceptAsync(), ownsSocket: true);
        _ = RelayAsync(listener, beforeBlob);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_lab.HostOf("m1")["unix://".Length..]));
        await using var manager = new NetworkStream(socket);
        _ = manager.CopyToAsync(client);
        var buffer = new byte[1 << 16];
        for (int count; (count = await client.ReadAsync(buffer)) > 0; )
        {
            await (buffer.AsSpan(0, count).IndexOf("/swarm/content/sha256"u8) >= 0 ? beforeBlob.Value : Task.CompletedTask);
            await manager.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
