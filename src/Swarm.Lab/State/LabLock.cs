using Swarm.Model;

namespace Swarm.Lab.State;

/// <summary>
/// Ensures that only one command changes a lab at a time. The advisory lock is on a file outside the lab's directories.
/// The kernel releases it when its process exits (flock(2)), so a crash leaves nothing to clean up.
/// </summary>
public sealed class LabLock : IDisposable
{
    /// <summary>Longest wait for the lock. No command takes this long to change a lab unless it hangs.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);
    private readonly FileStream _file;

    private LabLock(FileStream file) => _file = file;

    /// <param name="name">Name of a lab, or empty to lock the list of labs.</param>
    /// <exception cref="LabException">Another command held the lab for longer than <see cref="MaxWait"/>.</exception>
    public static async Task<LabLock> TakeAsync(LabHost host, string name, CancellationToken cancellation)
    {
        var folder = Path.Combine(host.RunRoot, ".locks");
        Directory.CreateDirectory(folder);
        var path = Path.Combine(folder, name.Length == 0 ? ".all" : name);
        var retry = new Retry(host.Time, RetryInterval, e => e is IOException) { Limit = MaxWait };
        try
        {
            return await retry.RunAsync(
                () => Task.FromResult(new LabLock(new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None))),
                cancellation
            );
        }
        catch (IOException e)
        {
            throw new LabException(
                $"another command has been changing lab {name} for {MaxWait.TotalMinutes:0} minutes: end it and try again",
                e
            );
        }
    }

    public void Dispose() => _file.Dispose();
}
