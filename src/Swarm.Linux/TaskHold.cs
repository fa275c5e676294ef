namespace Swarm.Linux;

/// <summary>The moment at which a <see cref="TaskHold"/> makes a task wait.</summary>
public enum HoldStage
{
    /// <summary>Before its container starts.</summary>
    Start,

    /// <summary>Before the node reports the start, so that the container gets no requests yet.</summary>
    Report,
}

/// <summary>
/// Makes the new tasks of a lab's service wait for a fault. A hold is a directory with a locked file, so it ends with its process. A node
/// creates a file there for each container that waits, and continues when that file is gone.
/// </summary>
public sealed class TaskHold : IDisposable
{
    /// <summary>Names the directory of all holds. Only the daemons of a lab have it.</summary>
    public const string Variable = "SWARM_NODE_HOLDS";

    private const string LockName = "lock";
    private const char Separator = '~';

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly string _folder;
    private readonly string _hidden;
    private readonly FileStream _lock;

    /// <param name="key">The ID of a service, or the result of <see cref="KeyOf"/> for one of its tasks.</param>
    public TaskHold(string root, string key, HoldStage stage)
    {
        // Nodes must not see the directory without its lock.
        var id = $"{Guid.NewGuid():N}";
        (_hidden, _folder) = (Directory.CreateDirectory(Path.Combine(root, id)).FullName, Path.Combine(root, Prefix(key, stage) + id));
        _lock = File.Open(Path.Combine(_hidden, LockName), FileMode.CreateNew, FileAccess.Write, FileShare.None);
        Directory.Move(_hidden, _folder);
    }

    public IEnumerable<(string Node, string Container)> Waiting =>
        from file in Directory.GetFiles(_folder, $"*{Separator}*")
        let parts = Path.GetFileName(file).Split(Separator)
        select (parts[0], parts[1]);

    /// <summary>Names a task and its replacements. Those of a global service have no slot.</summary>
    public static string KeyOf(string serviceId, ulong slot, string node) => slot > 0 ? $"{serviceId}.{slot}" : $"{serviceId}.{node}";

    /// <summary>Waits until each hold with one of the keys has released a container, or has ended.</summary>
    /// <param name="isOver">Ends the wait, for example because the container has exited.</param>
    public static async Task WaitAsync(
        string[] keys,
        HoldStage stage,
        (string Node, string Container) waiter,
        Func<bool> isOver,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { } root || !Directory.Exists(root))
        {
            return;
        }

        foreach (var folder in keys.SelectMany(key => Directory.GetDirectories(root, Prefix(key, stage) + "*")))
        {
            var file = FileOf(folder, waiter);
            try
            {
                await using var waiting = File.Create(file, bufferSize: 1, FileOptions.DeleteOnClose);
                while (File.Exists(file) && IsLocked(folder) && !isOver())
                {
                    await Task.Delay(PollInterval, time, cancellation);
                }
            }
            catch (DirectoryNotFoundException)
            {
                // The hold has ended.
            }
        }
    }

    public void Release((string Node, string Container) waiter) => File.Delete(FileOf(_folder, waiter));

    public void Dispose()
    {
        using (_lock)
        {
            Directory.Move(_folder, _hidden);
            Directory.Delete(_hidden, recursive: true);
        }
    }

    private static string Prefix(string key, HoldStage stage) => $"{key}{Separator}{stage}{Separator}";

    private static string FileOf(string folder, (string Node, string Container) waiter) =>
        Path.Combine(folder, waiter.Node + Separator + waiter.Container);

    /// <summary>.NET takes an exclusive lock of flock(2) for a file that is not shared, and a shared one for reading.</summary>
    private static bool IsLocked(string folder)
    {
        try
        {
            File.OpenRead(Path.Combine(folder, LockName)).Dispose();
            return false;
        }
        catch (IOException e)
        {
            return e is not (FileNotFoundException or DirectoryNotFoundException);
        }
    }
}
