using System.Globalization;
using Swarm.Engine.Archives;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon;

/// <summary>Keeps the copies of sent files that ended tasks have changed, as ROOT/SERVICE.TIME.TASK.N. Thread-safe.</summary>
internal sealed class ChangedCopies(string root, TimeProvider time)
{
    internal const string Topic = "project files";

    internal const int MaxPerService = 20;

    internal static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();

    private IEnumerable<Copy> All =>
        from path in Directory.Exists(root) ? Directory.GetDirectories(root) : []
        where OwnNames.IsChangedCopy(path)
        let fields = Path.GetFileName(path).Split('.')
        select new Copy(
            path,
            fields[0],
            DateTimeOffset.FromUnixTimeSeconds(long.Parse(fields[1], CultureInfo.InvariantCulture)) + Retention
        );

    /// <summary>Takes a directory. The smallest copies make room, so that a crash loop does not displace the uploads of a week.</summary>
    /// <param name="name">TASK.N.</param>
    internal void Add(string folder, string service, string name)
    {
        using var scope = _lock.EnterScope();
        Directory.CreateDirectory(root);
        Directory.Move(folder, $"{root}/{service}.{time.GetUtcNow().ToUnixTimeSeconds()}.{name}");
        if (All.Where(copy => copy.Service == service).ToList() is { Count: > MaxPerService } copies)
        {
            Tree.Delete(copies.OrderByDescending(copy => copy.End).MinBy(copy => TreeSize.Of(copy.Path))!.Path);
        }
    }

    /// <summary>Deletes the copies that have expired, and reports the others.</summary>
    internal List<Condition> Review()
    {
        using var scope = _lock.EnterScope();
        foreach (var copy in All.Where(copy => copy.End <= time.GetUtcNow()))
        {
            Tree.Delete(copy.Path);
        }

        return
        [
            .. from copy in All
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

    private sealed record Copy(string Path, string Service, DateTimeOffset End);
}
