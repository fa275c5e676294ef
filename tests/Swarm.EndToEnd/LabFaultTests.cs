using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Lab;
using Swarm.Lab.Disks;
using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Checks the effect of each fault that a lab can simulate.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class LabFaultTests(FaultLab faults) : IClassFixture<FaultLab>
{
    private const int NoSpace = 28,
        InputOutput = 5;

    /// <summary>Only reached if a test fails.</summary>
    private const int ReceiveLimitMilliseconds = 30_000;

    /// <summary>Each probe has a new port, because a process that another test is starting may keep the last one in use.</summary>
    private readonly Dictionary<string, EndPoint> _probes = [];

    private LabApi Lab => faults.Lab;

    [Fact]
    public async Task Cut_drops_packets_in_one_direction()
    {
        using var m1 = Probe("m1");
        using var w1 = Probe("w1");
        await Lab.CutAsync([("m1", "w1")], CancellationToken.None);
        Deliver(m1, "w1", "lost");
        Send(w1, "m1", "heard");
        Assert.Equal("heard", Receive(m1));

        // Packets on one path stay in order. If the first one had passed the cut, it would be received first.
        await Lab.HealAsync(CancellationToken.None);
        Send(m1, "w1", "after");
        Assert.Equal("after", Receive(w1));
    }

    [Fact]
    public async Task Cut_persists_after_a_restart_of_the_node()
    {
        await Lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
        await Lab.CutAsync([("m1", "w1")], CancellationToken.None);
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        using var m1 = Probe("m1");
        using var w1 = Probe("w1");
        Deliver(m1, "w1", "lost");
        await Lab.HealAsync(CancellationToken.None);
        Send(m1, "w1", "after");
        Assert.Equal("after", Receive(w1));
    }

    [Fact]
    public async Task Loss_of_one_half_applies_to_both_directions()
    {
        const int Count = 200;
        using var m1 = Probe("m1");
        using var w1 = Probe("w1");
        await Lab.LossAsync(0.5, ["w1"], CancellationToken.None);
        for (var i = 0; i < Count; i++)
        {
            Send(m1, "w1", "packet");
            Send(w1, "m1", "packet");
        }

        Deliver(m1, "w1", "last");
        Deliver(w1, "m1", "last");
        await Lab.HealAsync(CancellationToken.None);
        Send(m1, "w1", "end");
        Send(w1, "m1", "end");

        // Seven standard deviations on each side of one half. Chance exceeds this in one of 10^11 runs.
        Assert.InRange(CountUntil(w1, "end"), (Count / 2) - 50, (Count / 2) + 50);
        Assert.InRange(CountUntil(m1, "end"), (Count / 2) - 50, (Count / 2) + 50);
    }

    [Fact]
    public async Task Total_loss_drops_every_packet()
    {
        using var m1 = Probe("m1");
        using var w1 = Probe("w1");
        await Lab.LossAsync(1, ["w1"], CancellationToken.None);
        Deliver(m1, "w1", "lost");
        await Lab.HealAsync(CancellationToken.None);
        Send(m1, "w1", "after");
        Assert.Equal("after", Receive(w1));
    }

    [Fact]
    public async Task Round_trip_takes_at_least_the_delay_of_both_directions()
    {
        await Lab.DelayAsync(TimeSpan.FromMilliseconds(20), CancellationToken.None);
        Assert.True(RoundTrip() >= TimeSpan.FromMilliseconds(40));

        await Lab.LinkAsync([("m1", "w1")], new LinkQuality { Delay = TimeSpan.FromMilliseconds(60) }, CancellationToken.None);
        Assert.True(RoundTrip() >= TimeSpan.FromMilliseconds(80));
        await Lab.HealAsync(CancellationToken.None);
    }

    [Fact]
    public async Task Delay_applies_to_a_node_that_restarts_or_moves()
    {
        await Lab.LinkAsync([], new LinkQuality { Delay = TimeSpan.FromMilliseconds(20) }, CancellationToken.None);
        await Lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        Assert.True(RoundTrip() >= TimeSpan.FromMilliseconds(40));
        await Lab.MoveAsync("w1", CancellationToken.None);
        Assert.True(RoundTrip() >= TimeSpan.FromMilliseconds(40));
        await Lab.HealAsync(CancellationToken.None);
    }

    [Fact]
    public async Task Dead_relay_is_replaced_by_the_next_command_and_ends_when_the_network_heals()
    {
        var quality = new LinkQuality { Delay = TimeSpan.FromMilliseconds(20) };
        await Lab.LinkAsync([], quality, CancellationToken.None);
        var first = Lab.Record.Relay!;
        using (var process = Process.GetProcessById(first.Pid))
        {
            process.Kill();
        }

        await UntilAsync("the relay has exited", () => Task.FromResult(ProcFs.Find(first) is null));

        await Lab.LinkAsync([], quality, CancellationToken.None);
        var second = Lab.Record.Relay!;
        Assert.Equal((null, second), (ProcFs.Find(first), ProcFs.Find(second)?.Identity));
        Assert.True(RoundTrip() >= TimeSpan.FromMilliseconds(40));

        await Lab.HealAsync(CancellationToken.None);
        Assert.Equal((null, null), (Lab.Record.Relay, ProcFs.Find(second)));
        RoundTrip();
    }

    [Fact]
    public async Task Power_cut_loses_unsynced_data_but_no_acknowledged_service()
    {
        var data = Lab.Paths("m1").Data;
        string acknowledged;
        Write(Path.Combine(data, "synced"), sync: true);
        using (var client = Lab.Connect("m1"))
        {
            acknowledged = (await client.CreateServiceAsync(Specs.Sleepers("kept", 0), LabFixture.Soon())).ID;
        }

        Write(Path.Combine(data, "late"), sync: false);
        await Lab.PowerCutAsync(["m1"], CancellationToken.None);
        Assert.Equal((NodeCondition.Off, DiskState.Off), (Lab.Condition("m1"), Lab.Disk("m1")));
        Assert.Empty(Lab.Processes("m1"));
        Assert.False(Directory.Exists(Lab.Paths("m1").Run));

        await Lab.RestartAsync(["m1"], CancellationToken.None);
        Assert.Equal("content", File.ReadAllText(Path.Combine(data, "synced")));
        Assert.False(File.Exists(Path.Combine(data, "late")) && File.ReadAllText(Path.Combine(data, "late")) == "content");
        using (var client = Lab.Connect("m1"))
        {
            await UntilAsync("m1 is the leader again", async () =>
                (await client.ServicesAsync(LabFixture.Soon())).Any(s => s.ID == acknowledged)
            );
            await client.RemoveServiceAsync(acknowledged, LabFixture.Soon());
        }
    }

    [Fact]
    public async Task Writes_to_a_full_disk_fail_until_it_is_freed()
    {
        var file = Path.Combine(Lab.Paths("w1").Data, "probe");
        await Lab.FillDiskAsync("w1", CancellationToken.None);
        Assert.Equal(DiskState.Full, Lab.Disk("w1"));
        Assert.Equal(NoSpace, ErrorOfWriting(file));
        await Lab.FreeDiskAsync("w1", CancellationToken.None);
        Assert.Equal(DiskState.Sound, Lab.Disk("w1"));
        Assert.Equal(0, ErrorOfWriting(file));
        File.Delete(file);
    }

    [Fact]
    public void Only_root_can_read_the_image_of_a_disk() =>
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(Lab.Paths("w1").Home, "disk.img")));

    [Fact]
    public async Task Writes_to_a_broken_disk_fail_until_the_node_restarts()
    {
        var file = Path.Combine(Lab.Paths("w1").Data, "probe");
        await Lab.BreakDiskAsync("w1", CancellationToken.None);
        Assert.Equal((NodeCondition.Running, DiskState.Broken), (Lab.Condition("w1"), Lab.Disk("w1")));
        Assert.Equal(InputOutput, ErrorOfWriting(file));
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        Assert.Equal((NodeCondition.Running, DiskState.Sound), (Lab.Condition("w1"), Lab.Disk("w1")));
        Assert.Equal(0, ErrorOfWriting(file));
        File.Delete(file);
    }

    [Fact]
    public async Task Wiped_node_is_empty_and_can_rejoin()
    {
        var file = Path.Combine(Lab.Paths("w1").Data, "probe");
        Write(file, sync: true);
        await Lab.WipeDiskAsync("w1", CancellationToken.None);
        Assert.Equal(NodeCondition.Off, Lab.Condition("w1"));
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        Assert.False(File.Exists(file));
        using var client = Lab.Connect("w1");
        Assert.Equal("inactive", (await client.InfoAsync(LabFixture.Soon())).Swarm?.LocalNodeState);
        await Lab.RejoinAsync("w1", "/bin/busybox", CancellationToken.None);
        Assert.Equal("active", (await client.InfoAsync(LabFixture.Soon())).Swarm?.LocalNodeState);
    }

    [Fact]
    public async Task Moved_node_keeps_its_new_address_after_a_power_cut()
    {
        var before = Lab.Address("w1");
        var after = await Lab.MoveAsync("w1", CancellationToken.None);
        Assert.NotEqual(before, after);
        Assert.Equal(after, Lab.Address("w1"));
        await Lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        using var m1 = Probe("m1");
        using var w1 = Probe("w1");
        Send(m1, "w1", "found");
        Assert.Equal("found", Receive(w1));
    }

    [Fact]
    public async Task Pause_stops_all_processes_of_a_node()
    {
        await Lab.PauseAsync(["m1", "w1"], CancellationToken.None);
        Assert.All(Lab.Processes("m1").Concat(Lab.Processes("w1")), process => Assert.True(process.Stopped, process.ToString()));
        await Lab.ResumeAsync(["m1", "w1"], CancellationToken.None);
        Assert.All(Lab.Processes("m1").Concat(Lab.Processes("w1")), process => Assert.False(process.Stopped, process.ToString()));
    }

    [Fact]
    public async Task Cpu_limit_of_a_daemon_persists_after_a_restart()
    {
        await Lab.SqueezeAsync("w1", 20, CancellationToken.None);
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        var paths = Lab.Paths("w1");
        Assert.Contains($"/{paths.CgroupParent}/lab-daemon", ProcFs.Cgroups(Lab.Record.Node("w1").Daemon!.Pid));
        Assert.Equal("20000", Quota(paths));
        await Lab.SqueezeAsync("w1", 0, CancellationToken.None);
        Assert.Contains(Quota(paths), new[] { "-1", "max" });
    }

    [Fact]
    public async Task Down_removes_a_lab_with_faulty_disks_and_paused_nodes_completely()
    {
        const string Name = "faults-down";
        await faults.DownAsync(Name);
        var before = FaultLab.Leftovers(Name);
        var lab = await LabApi.UpAsync(faults.Host, FaultLab.Options(Name, workers: 1), _ => { }, CancellationToken.None);
        var loops = FaultLab.Loops(Name);
        await lab.FillDiskAsync("m1", CancellationToken.None);
        await lab.BreakDiskAsync("w1", CancellationToken.None);
        await lab.CutAsync([("m1", "w1")], CancellationToken.None);
        await lab.LinkAsync([], new LinkQuality { Delay = TimeSpan.FromMilliseconds(20) }, CancellationToken.None);
        var relay = lab.Record.Relay!;
        await lab.PauseAsync(["m1", "w1"], CancellationToken.None);
        await LabApi.DownAsync(faults.Host, Name, CancellationToken.None);
        Assert.Equal(2, loops.Count);
        Assert.Equal("", before);
        Assert.Equal("", FaultLab.Leftovers(Name));
        Assert.Null(ProcFs.Find(relay));
    }

    private static string Quota(LabPaths paths)
    {
        var roots = MountInfo.Read().Where(m => m.Type is "cgroup" or "cgroup2").Select(m => Path.Combine(m.Target, paths.CgroupParent));
        var file = roots.SelectMany(r => new[] { Path.Combine(r, "cpu.cfs_quota_us"), Path.Combine(r, "cpu.max") }).First(File.Exists);
        return File.ReadAllText(file).Split(' ')[0].Trim();
    }

    private static void Write(string path, bool sync)
    {
        // FileMode.Create truncates, and ext4 writes a truncated file when it is closed (auto_da_alloc).
        using var file = new FileStream(path, sync ? FileMode.Create : FileMode.CreateNew, FileAccess.Write);
        file.Write("content"u8);
        file.Flush(flushToDisk: sync);
    }

    /// <summary>Writes and syncs one megabyte. Returns 0 or the errno.</summary>
    private static int ErrorOfWriting(string path)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0);
            file.Write(new byte[1 << 20]);
            file.Flush(flushToDisk: true);
            return 0;
        }
        catch (IOException e)
        {
            return e.HResult;
        }
    }

    private Socket Probe(string node)
    {
        using var space = NetworkNamespace.Open(Path.Combine(MountTable.NamespaceFolder, Lab.Paths(node).Namespace));
        var socket = space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        socket.ReceiveTimeout = ReceiveLimitMilliseconds;
        socket.Bind(new IPEndPoint(Lab.Address(node), 0));
        _probes[node] = socket.LocalEndPoint!;
        return socket;
    }

    private void Send(Socket from, string to, string text) => from.SendTo(Encoding.ASCII.GetBytes(text), _probes[to]);

    /// <summary>
    /// Returns when the packet has reached the rules of the other node. Until ARP has answered, it waits at the sender, where it would
    /// outlast a fault.
    /// </summary>
    private void Deliver(Socket from, string to, string text)
    {
        const short EtherTypeIp = 0x0800;
        using var space = NetworkNamespace.Open(Path.Combine(MountTable.NamespaceFolder, Lab.Paths(to).Namespace));
        using var wire = space.Run(() =>
            new Socket(AddressFamily.Packet, SocketType.Dgram, (ProtocolType)IPAddress.HostToNetworkOrder(EtherTypeIp))
        );
        wire.ReceiveTimeout = ReceiveLimitMilliseconds;
        Send(from, to, text);
        while (!Receive(wire).EndsWith(text, StringComparison.Ordinal))
        {
            // The daemons talk too.
        }
    }

    /// <summary>Sends a packet from m1 to w1 and back.</summary>
    private TimeSpan RoundTrip()
    {
        using var m1 = Probe("m1");
        using var w1 = Probe("w1");
        var start = TimeProvider.System.GetTimestamp();
        Send(m1, "w1", "ping");
        Assert.Equal("ping", Receive(w1));
        Send(w1, "m1", "pong");
        Assert.Equal("pong", Receive(m1));
        return TimeProvider.System.GetElapsedTime(start);
    }

    private static string Receive(Socket socket)
    {
        var buffer = new byte[64];
        return Encoding.ASCII.GetString(buffer, 0, socket.Receive(buffer));
    }

    /// <summary>Counts the packets received before <paramref name="last"/>.</summary>
    private static int CountUntil(Socket socket, string last)
    {
        var count = 0;
        while (Receive(socket) != last)
        {
            count++;
        }

        return count;
    }

    private static Task UntilAsync(string what, Func<Task<bool>> check) =>
        Waiting.UntilAsync(what, async () => await check() ? "yes" : null, () => "");
}
