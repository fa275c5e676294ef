using Swarm.Images.Archives;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon.Projects;

/// <summary>Keeps the copies of sent files that ended tasks have changed, as ROOT/SERVICE.TIME.TASK.N. Thread-safe.</summary>
internal sealed class ChangedCopies(string root, TimeProvider time)
{
    internal const string Topic = "project files";

    internal const int MaxPerService = 20;

    /// <summary>Begins again with each start of the daemon, because a clock that has jumped must not delete the only copy.</summary>
    internal static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private Dictionary<string, Copy> _known = [];

    /// <summary>Takes a directory. The smallest copies make room, so that a crash loop does not displace the uploads of a week.</summary>
    /// <param name="name">TASK.N.</param>
    internal void Add(string folder, string service, string name)
    {
        using var scope = _lock.EnterScope();
        Directory.CreateDirectory(root);
        Directory.Move(folder, $"{root}/{service}.{time.GetUtcNow().ToUnixTimeSeconds()}.{name}");
        if (List().Where(copy => copy.Service == service).ToList() is { Count: > MaxPerService } copies)
        {
            Tree.Delete(copies.OrderByDescending(copy => copy.Path, StringComparer.Ordinal).MinBy(copy => TreeSize.Of(copy.Path))!.Path);
        }
    }

    /// <summary>Deletes the copies that have expired, and reports the others.</summary>
    internal List<Condition> Review()
    {
        using var scope = _lock.EnterScope();
        foreach (var copy in List().Where(copy => time.GetElapsedTime(copy.Found) >= Retention))
        {
            Tree.Delete(copy.Path);
        }

        return
        [
            .. from copy in List()
            group copy.End by copy.Service into ends
            select Condition.Warning(
                Topic,
                ends.Key,
                $"what ended tasks of service {ends.Key} wrote to the project's files is set aside in {root}/{ends.Key}.*, "
                    + $"and deleted from {ends.Min():u}",
                "take what you need, and delete these directories. "
                    + "To keep writes, use one replica and add :data to the mount. To discard them, add :files"
            ),
        ];
    }

    private List<Copy> List()
    {
        var paths = Directory.Exists(root) ? Directory.GetDirectories(root) : [];
        _known = paths.Where(OwnNames.IsChangedCopy).ToDictionary(path => path, path => _known.GetValueOrDefault(path) ?? Find(path));
        return [.. _known.Values];

        Copy Find(string path) => new(path, Path.GetFileName(path).Split('.')[0], time.GetTimestamp(), time.GetUtcNow() + Retention);
    }

    /// <param name="Found">The timestamp at which this daemon first saw it.</param>
    /// <param name="End">Is only displayed.</param>
    private sealed record Copy(string Path, string Service, long Found, DateTimeOffset End);
}
