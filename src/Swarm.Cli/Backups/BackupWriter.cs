using Swarm.Linux;

namespace Swarm.Cli.Backups;

/// <summary>Writes backups under their own names, or to the one file that the user has named.</summary>
/// <param name="file">The full path of that file, or <c>null</c>.</param>
internal sealed class BackupWriter(BackupLocation location, string passphrase, string? file)
{
    public string FileOf(BackupName name) => Path.GetFileName(file) ?? $"{name}";

    /// <summary>Returns the size of the file.</summary>
    public async Task<long> WriteAsync(BackupName name, BackupInfo info, Func<Stream, Task> writeContent, CancellationToken cancellation)
    {
        var seen = VersionOfFile();
        await RequireReplaceableAsync(name, cancellation);
        return await location.StoreAsync(
            FileOf(name),
            async output =>
            {
                await BackupFile.WriteAsync(output, passphrase, info with { Mark = name.Mark }, writeContent);
                if (VersionOfFile() != seen)
                {
                    await RequireReplaceableAsync(name, cancellation);
                }
            },
            cancellation
        );
    }

    /// <summary>Returns <c>null</c> if there is nothing to lose. A script may have made an empty file with mktemp.</summary>
    private DateTime? VersionOfFile() =>
        file is not null && new FileInfo(OutputFile.Resolve(file)) is { Exists: true, Length: > 0 } found ? found.LastWriteTimeUtc : null;

    private async Task RequireReplaceableAsync(BackupName name, CancellationToken cancellation)
    {
        if (VersionOfFile() is null)
        {
            return;
        }

        const string advice = "Name another file, or delete this one first";
        using var backups = new OpenBackups(location, new(() => Task.FromResult(passphrase)));
        OpenBackup present;
        try
        {
            present = await backups.OpenAsync(FileOf(name), cancellation);
        }
        catch (IOException e)
        {
            throw new IOException($"{FileOf(name)} is not replaced: {e.Message}. {advice}", e);
        }

        var origin = present.Info.Origin ?? "an earlier version";
        if (!BackupName.New(present.Info.Volume, present.Info.Created, origin).IsOfSameSeries(name))
        {
            throw new IOException($"{present.Description} ({origin}), so a backup of other data does not replace it. {advice}");
        }
    }
}
