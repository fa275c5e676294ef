using Swarm.Lab;
using Swarm.Lab.Processes;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>A small lab with a separate disk per node. Each test repairs the faults that it caused.</summary>
public sealed class FaultLab : SharedFixture
{
    public const string Name = "faults";

    public LabHost Host { get; } = LabHost.Default(TimeProvider.System);

    public LabApi Lab { get; private set; } = null!;

    public static LabOptions Options(string name, int workers) =>
        new()
        {
            Name = name,
            Managers = 1,
            Workers = workers,
            Binary = LabFixture.Binary,
            Offline = true,
            DiskBytes = 128L << 20,
        };

    protected override async ValueTask StartAsync()
    {
        await DownAsync(Name);
        Lab = await LabApi.UpAsync(Host, Options(Name, workers: 1), _ => { }, CancellationToken.None);
    }

    public override async ValueTask DisposeAsync() => await DownAsync(Name);

    public async Task DownAsync(string name)
    {
        if (IsUsed && LabApi.Names(Host).Contains(name))
        {
            await LabApi.DownAsync(Host, name, CancellationToken.None);
        }
    }

    /// <summary>Lists what exists of a lab: loop devices, mounts, namespaces, directories, processes.</summary>
    public static string Leftovers(string lab) =>
        string.Join(
            '\n',
            [
                .. Loops(lab),
                .. MountInfo
                    .Read()
                    .Where(m =>
                        m.Target.Contains($"/{lab}/", StringComparison.Ordinal)
                        || m.Target.Contains($"swarm-{lab}-", StringComparison.Ordinal)
                    )
                    .Select(m => m.Target),
                .. Directory.EnumerateFileSystemEntries(MountTable.NamespaceFolder, $"swarm-{lab}-*"),
                .. new[] { $"/var/lib/swarm/labs/{lab}", $"/run/swarm/labs/{lab}" }.Where(Directory.Exists),
                .. ProcFs
                    .All()
                    .Where(p => !p.Dead && ProcFs.Cgroups(p.Identity.Pid).Any(c => c.Contains($"swarm-{lab}/", StringComparison.Ordinal)))
                    .Select(p => p.ToString()),
            ]
        );

    public static List<string> Loops(string lab) =>
        [
            .. Directory
                .EnumerateDirectories("/sys/block", "loop*")
                .Select(d => Path.Combine(d, "loop", "backing_file"))
                .Select(ReadIfPresent)
                .Where(file => file.Contains($"/labs/{lab}/", StringComparison.Ordinal)),
        ];

    private static string ReadIfPresent(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            return ""; // the device is free, or another test has just released it
        }
    }
}
