using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;

namespace Swarm.Commands.Chaos;

/// <summary>The directory of one report. It is locked, so that a run with the same name and seed at the same time takes another.</summary>
internal sealed class ReportFolder : IDisposable
{
    /// <summary>EWOULDBLOCK, the error of flock(2).</summary>
    private const int Locked = 11;

    private readonly FileStream _lock;

    private ReportFolder(string location)
    {
        Location = location;
        _lock = File.Open(Beside("lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
    }

    public string Location { get; }

    public string Page => Path.Combine(Location, ReportFiles.Page);

    private string Saved => Beside("saved");

    /// <summary>Returns NAME-SEED, or NAME-SEED-shard-K. The reports of all shards can then be copied into one directory.</summary>
    public static string Of(string root, string scenario, long seed, Shard? shard) =>
        ReportFiles.Folder(root, scenario, seed) + (shard is null ? "" : $"-shard-{shard.Number}");

    /// <summary>Takes NAME-SEED, or else NAME-SEED.2 and so on.</summary>
    public static ReportFolder Claim(string root, string scenario, long seed, Shard? shard = null)
    {
        Directory.CreateDirectory(root);
        for (var number = 1; ; number++)
        {
            try
            {
                return new ReportFolder(Of(root, scenario, seed, shard) + (number == 1 ? "" : $".{number}"));
            }
            catch (IOException e) when (e.HResult == Locked)
            {
                // Another run writes there.
            }
        }
    }

    /// <summary>Puts the report aside while further runs use the directory.</summary>
    public void Save() => ReportFiles.Move(Location, Saved);

    public void RestoreSaved() => ReportFiles.Move(Saved, Location);

    public void Dispose() => _lock.Dispose();

    private string Beside(string suffix) => Path.Combine(Path.GetDirectoryName(Location)!, $".{Path.GetFileName(Location)}.{suffix}");
}
