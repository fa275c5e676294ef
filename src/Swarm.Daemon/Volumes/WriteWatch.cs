using System.Collections.Immutable;
using Swarm.Engine.Volumes;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Volumes;

/// <summary>Looks for the first write to each volume that the leader has asked about.</summary>
internal sealed class WriteWatch(VolumeStore volumes, TimeProvider time)
{
    /// <summary>A large directory of code is read in at most this part of the time.</summary>
    private const int PausePerLook = 100;

    private Dictionary<UsedVolume, Sight> _seen = [];

    /// <summary>The report for the leader. It keeps its instance while nothing changes.</summary>
    internal ImmutableArray<VolumeWrite> Current { get; private set; } = [];

    /// <summary>Files that cannot be read may be data.</summary>
    internal static bool IsWritten(string folder)
    {
        try
        {
            return new SentFiles(folder).IsWritten;
        }
        catch (IOException)
        {
            return true;
        }
    }

    internal void Update(IEnumerable<UsedVolume> watched)
    {
        var before = _seen;
        _seen = watched
            .Where(volume => volumes.Find(volume.Name) is { Options.Count: 0 } && volumes.AbsenceOf(volume.Name, volume.CopyId) is null)
            .ToDictionary(volume => volume, Look);
        if (
            _seen.Count != before.Count
            || _seen.Any(now => !before.TryGetValue(now.Key, out var old) || old.IsWritten != now.Value.IsWritten)
        )
        {
            Current = [.. _seen.Select(one => new VolumeWrite { Name = one.Key.Name, IsWritten = one.Value.IsWritten })];
        }
    }

    private Sight Look(UsedVolume volume)
    {
        if (_seen.TryGetValue(volume, out var last) && (last.IsWritten || time.GetElapsedTime(last.At) < last.Pause))
        {
            return last;
        }

        var started = time.GetTimestamp();
        var isWritten = IsWritten(volumes.DataPath(volume.Name));
        var duration = time.GetElapsedTime(started);

        // One slow look may be a stall of the daemon, and must not hide a write for a hundred times as long.
        return new(isWritten, started, duration, new[] { duration, last.Duration }.Min() * PausePerLook);
    }

    private readonly record struct Sight(bool IsWritten, long At, TimeSpan Duration, TimeSpan Pause);
}
