namespace Swarm.Cli.Backups;

/// <summary>A backup that has been verified, and whose content can be read once.</summary>
internal sealed record OpenBackup(string Name, BackupInfo Info, Stream Content)
{
    public string Description =>
        $"{Name} has {(Info.Volume is null ? "the state of a cluster" : $"volume {Info.Volume}")} from {Info.Created:u}";
}

/// <summary>Opens backups of one location, and closes them together.</summary>
/// <param name="passphrase">Is asked for only when the first file has been found.</param>
internal sealed class OpenBackups(BackupLocation location, Lazy<Task<string>> passphrase) : IDisposable
{
    private readonly Stack<Stream> _streams = [];

    public BackupLocation Location => location;

    public Task<string> Passphrase => passphrase.Value;

    public async Task<OpenBackup> OpenAsync(string name, CancellationToken cancellation)
    {
        _streams.Push(await location.OpenAsync(name, cancellation));
        var (info, content) = await BackupFile.OpenAsync(_streams.Peek(), await passphrase.Value, cancellation);
        _streams.Push(content);
        return new OpenBackup(name, info, content);
    }

    /// <summary>Closes what is open, which frees the room of downloads. Further backups may be opened afterwards.</summary>
    public void Dispose()
    {
        while (_streams.TryPop(out var stream))
        {
            stream.Dispose();
        }
    }
}
