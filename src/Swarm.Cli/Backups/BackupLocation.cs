namespace Swarm.Cli.Backups;

/// <summary>A place that holds backups by name. A backup appears there whole or not at all. Failures are IOExceptions.</summary>
internal abstract class BackupLocation : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Encrypted chunks do not end at page boundaries, and the kernel takes whole pages faster.</summary>
    private const int BufferSize = 1 << 20;

    /// <summary>Returns the backups, oldest first.</summary>
    public async Task<IReadOnlyList<BackupName>> ListAsync(CancellationToken cancellation) =>
        [.. (await NamesAsync(cancellation)).Select(BackupName.TryParse).OfType<BackupName>().OrderBy(one => one.Time)];

    /// <summary>Fails if the location cannot be reached, before a volume is frozen and read in vain.</summary>
    public virtual Task CheckAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Stores what <paramref name="write"/> writes, and returns its size.</summary>
    public abstract Task<long> StoreAsync(string name, Func<Stream, Task> write, CancellationToken cancellation);

    /// <summary>Returns a seekable stream.</summary>
    public abstract Task<Stream> OpenAsync(string name, CancellationToken cancellation);

    public abstract Task DeleteAsync(string name, CancellationToken cancellation);

    public virtual void Dispose() { }

    protected abstract Task<IEnumerable<string>> NamesAsync(CancellationToken cancellation);

    /// <summary>Returns a path for a temporary file. /tmp is often in memory, and a volume may be large.</summary>
    protected static string TemporaryPath() =>
        Path.Combine(
            Environment.GetEnvironmentVariable("TMPDIR") is null or "" && Directory.Exists("/var/tmp") ? "/var/tmp" : Path.GetTempPath(),
            $"swarm-backup-{Guid.NewGuid():N}"
        );

    /// <summary>Creates a file without a name, which disappears with this process.</summary>
    protected static FileStream CreateTemporary()
    {
        var path = TemporaryPath();
        var file = CreatePrivate(path);
        File.Delete(path);
        return file;
    }

    protected static FileStream CreatePrivate(string path) =>
        new(
            path,
            new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.ReadWrite,
                Share = FileShare.None,
                UnixCreateMode = Private,
                BufferSize = BufferSize,
            }
        );
}
