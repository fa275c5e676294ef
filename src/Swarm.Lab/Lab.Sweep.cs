using System.Diagnostics;
using Swarm.Lab.Processes;
using Swarm.Lab.State;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>The hidden command of `swarm lab` that calls <see cref="SweepAsync"/>.</summary>
    public const string SweepCommand = "sweep";

    /// <summary>Its input must stay open as long as this process lives.</summary>
    private static Process? _sweeper;

    /// <summary>Takes down the labs whose process has ended without doing so.</summary>
    public static async Task SweepAsync(LabHost host, LabProgress progress, CancellationToken cancellation)
    {
        var store = new LabStore(host);
        foreach (var name in store.Names())
        {
            try
            {
                if (IsAbandoned(store.Find(name)))
                {
                    // Another command may have replaced it by a new lab of that name.
                    using var held = await LabLock.TakeAsync(host, name, cancellation);
                    if (store.Find(name) is { } record && IsAbandoned(record))
                    {
                        await new Lab(host, name).DemolishAsync(record);
                    }
                }
            }
            catch (Exception e) when (e is LabException or IOException)
            {
                progress($"cannot remove lab {name}: {e.Message}");
            }
        }

        static bool IsAbandoned(LabRecord? lab) => lab?.Owner is { } owner && ProcFs.Find(owner) is not { Dead: false };
    }

    /// <summary>The sweeper has its own session and is no child of this process, so it survives however that is killed.</summary>
    private static void SweepAfterThisProcess(string binary)
    {
        const string script = $"""exec >/dev/null 2>&1; cat; exec "$0" lab {SweepCommand}""";
        var start = new ProcessStartInfo("setsid", ["--fork", "sh", "-c", script, Path.GetFullPath(binary)])
        {
            RedirectStandardInput = true,
        };
        LazyInitializer.EnsureInitialized(ref _sweeper, () => Process.Start(start)!);
    }
}
