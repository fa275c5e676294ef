using Swarm.Lab;
using Swarm.Lab.Processes;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Labs can run side by side, and are removed completely.</summary>
public sealed class LabLifeTests(SmallLabFixture lab) : IClassFixture<SmallLabFixture>
{
    /// <summary>Leftovers are found by this name, so it must not be part of another lab's.</summary>
    private static readonly string Second = LabFixture.NewName();

    [Fact]
    public async Task Second_lab_with_paused_and_partitioned_nodes_is_removed_completely()
    {
        var before = Leftovers();
        var second = await LabApi.UpAsync(lab.Host, Options(), _ => { }, CancellationToken.None);
        try
        {
            using (var client = second.Connect("m1"))
            {
                await client.CreateServiceAsync(Specs.Sleepers("left", 4), LabFixture.Soon());
                await lab.UntilAsync("the second lab runs four tasks", async () =>
                    (await client.TasksAsync(LabFixture.Soon())).Count(t => t.Status?.State == "running") == 4 ? "yes" : null
                );
            }

            Assert.NotEqual(before, Leftovers());
            await second.PartitionAsync(["w1"], CancellationToken.None);
            await second.PauseAsync(["m1"], CancellationToken.None);
        }
        finally
        {
            await LabApi.DownAsync(lab.Host, Second, CancellationToken.None);
        }

        Assert.Equal(before, Leftovers());
        Assert.DoesNotContain(Second, LabApi.Names(lab.Host));
    }

    [Fact]
    public async Task Cancelled_up_removes_what_it_created()
    {
        var before = Leftovers();
        using var cancelled = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            LabApi.UpAsync(lab.Host, Options(), _ => cancelled.Cancel(), cancelled.Token)
        );
        Assert.Equal(before, Leftovers());
    }

    [Fact]
    public async Task Up_refuses_the_name_of_an_existing_lab()
    {
        var refused = await Assert.ThrowsAsync<LabException>(() =>
            LabApi.UpAsync(lab.Host, Options() with { Name = lab.Name }, _ => { }, CancellationToken.None)
        );
        Assert.StartsWith($"lab {lab.Name} already exists", refused.Message, StringComparison.Ordinal);
        Assert.Equal(2, lab.Lab.Running().Count);
    }

    private static LabOptions Options() =>
        new()
        {
            Name = Second,
            Managers = 1,
            Workers = 1,
            Binary = LabFixture.Binary,
            Offline = true,
        };

    /// <summary>
    /// Lists what the two labs have on this machine: processes, mounts, namespaces, cgroups and directories. It also lists all
    /// links, because no lab may add one.
    /// </summary>
    private string Leftovers()
    {
        var lines = new List<string>();
        lines.AddRange(MountInfo.Read().Select(m => $"mount {m.Target} {m.Type}"));
        lines.AddRange(EntriesOf(MountTable.NamespaceFolder).Select(n => "namespace " + n));
        lines.AddRange(EntriesOf("/var/lib/swarm/labs").Concat(EntriesOf("/run/swarm/labs")).Select(n => "folder " + n));
        lines.AddRange(
            MountInfo
                .Read()
                .Where(m => m.Type is "cgroup" or "cgroup2")
                .SelectMany(m => Directory.EnumerateDirectories(m.Target, "swarm-*"))
                .Select(g => "group " + g)
        );

        // The labs of other tests come and go.
        lines.RemoveAll(line => !line.Contains(Second, StringComparison.Ordinal) && !line.Contains(lab.Name, StringComparison.Ordinal));

        // The first lab's daemons run on, and mount things inside their nodes' folders when they need them.
        lines.RemoveAll(line => lab.Lab.Record.Nodes.Any(node => line.Contains($"/{lab.Name}/{node.Name}/", StringComparison.Ordinal)));
        lines.AddRange(EntriesOf("/sys/class/net").Select(n => "link " + n));
        lines.AddRange(
            ProcFs
                .All()
                .Where(p => !p.Dead && ProcFs.Cgroups(p.Identity.Pid).Any(c => c.Contains($"swarm-{Second}", StringComparison.Ordinal)))
                .Select(p => $"process {p.Identity}")
        );
        lines.AddRange(
            ProcFs
                .All()
                .Where(p => !p.Dead && Arguments(p.Identity.Pid).Contains($"/{Second}/", StringComparison.Ordinal))
                .Select(p => $"process {p.Identity}")
        );
        return string.Join('\n', lines.Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> EntriesOf(string path) =>
        Directory.Exists(path) ? Directory.EnumerateFileSystemEntries(path).Where(p => !Path.GetFileName(p).StartsWith('.')) : [];

    private static string Arguments(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Replace('\0', ' ');
        }
        catch (IOException)
        {
            return "";
        }
    }
}
