using Swarm.Cli.Backups.Migrations;

namespace Swarm.Cli.Backups;

/// <summary>A backup that has been verified, and whose content can be read once.</summary>
internal sealed record OpenBackup(string Name, BackupInfo Info, Stream Content)
{
    /// <summary>The one that has opened it. It is not public, so that the record does not print it.</summary>
    internal required string Passphrase { get; init; }

    public string Description => $"{Name} has {Info.Subject()} from {Info.Created:u}";
}

/// <summary>Opens backups of one location, and closes them together.</summary>
/// <param name="passphrase">Is asked for only when the first file has been found.</param>
internal sealed class OpenBackups(BackupLocation location, Lazy<Task<string>> passphrase) : IDisposable
{
    private readonly Stack<Stream> _streams = [];

    public BackupLocation Location => location;

    public async Task<OpenBackup> OpenAsync(string name, CancellationToken cancellation)
    {
        var file = await location.OpenAsync(name, cancellation);
        _streams.Push(file);
        var given = await passphrase.Value;
        IOException? refusal = null;
        foreach (var tried in EarlierPassphrases.Of(given).Prepend(given))
        {
            try
            {
                var (info, content) = await BackupFile.OpenAsync(file, tried, cancellation);
                _streams.Push(content);
                return new OpenBackup(name, info, content) { Passphrase = tried };
            }
            catch (IOException e) when (e.Message == BackupCipher.WrongPassphrase)
            {
                refusal ??= e;
            }
        }

        throw refusal!;
    }

    /// <summary>Opens a backup that another one names, and fails if the file has been replaced since.</summary>
    public async Task<OpenBackup> OpenMemberAsync(string name, CancellationToken cancellation)
    {
        var member = await OpenAsync(name, cancellation);
        if (BackupName.TryParse(name)?.Describes(member.Info) != true)
        {
            throw new IOException($"{member.Description}, which is not the backup that was saved under this name");
        }

        return member;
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
