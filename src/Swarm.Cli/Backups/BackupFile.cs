using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Api.Wire;
using Swarm.Images.Archives;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Swarm.Cli.Backups;

/// <summary>Describes the content of a backup.</summary>
/// <param name="Volume">The name of the volume, an absolute path, or <c>null</c> for the state of a cluster.</param>
/// <param name="Labels">The labels of the volume.</param>
/// <param name="Origin">As in the backup's name. Older backups have none.</param>
internal sealed record BackupInfo(
    DateTimeOffset Created,
    string? Volume = null,
    Dictionary<string, string>? Labels = null,
    string? Origin = null
)
{
    /// <summary>The identity of a volume's data.</summary>
    public string? DataId { get; init; }

    public long Generation { get; init; }

    /// <inheritdoc cref="BackupName.Mark"/>
    public string? Mark { get; init; }

    /// <summary>The host name of the node that had the volume or the path.</summary>
    public string? Node { get; init; }

    public bool HasDriverOptions { get; init; }

    /// <summary>The names of the backups of the same freeze that must be restored with this one.</summary>
    public IReadOnlyList<string>? Companions { get; init; }

    /// <summary>What each of those has, which its name may abbreviate. Older backups have no such list.</summary>
    public IReadOnlyList<string>? CompanionVolumes { get; init; }

    /// <summary>For a state that was saved with all volumes: the name of each one's backup, by its id. Empty for one that failed.</summary>
    public Dictionary<string, string>? Volumes { get; init; }

    /// <summary>All volumes and paths of such a set. Older sets have only <see cref="Volumes"/>.</summary>
    public IReadOnlyList<SetMember>? Data { get; init; }

    /// <summary>The sent files and images of such a set. Older sets have none.</summary>
    public ContentList? Content { get; init; }

    /// <summary>The name of each blob's backup, by its digest. Empty for one that failed.</summary>
    public Dictionary<string, string>? Blobs { get; init; }

    /// <summary>Describes the data that is not in the set.</summary>
    public IReadOnlyList<string>? Omitted { get; init; }

    /// <summary>The files that belong to this state, with an empty name for each that failed.</summary>
    internal IEnumerable<string> Members() => DataFiles().Concat((Blobs ?? []).Values);

    internal IEnumerable<string> DataFiles() => (Volumes ?? []).Values.Union((Data ?? []).Select(member => member.File));

    internal string Subject() => Volume is null ? "the state of a cluster" : SubjectOf(Volume);

    internal static string SubjectOf(string volume) => volume.StartsWith('/') ? $"path {volume}" : $"volume {volume}";
}

/// <summary>A volume or a path in a set.</summary>
/// <param name="Node">The host name of the node that had it.</param>
/// <param name="File">Empty if its backup has failed.</param>
/// <param name="Freeze">Is equal for the members that are of one moment.</param>
internal sealed record SetMember(string Name, string Node, string File, int Freeze)
{
    /// <summary>Set for the volume of a task: its key in <see cref="BackupInfo.Volumes"/>.</summary>
    public string? VolumeId { get; init; }

    /// <summary>Whether it is an anonymous volume that ends with its task.</summary>
    public bool IsAnonymous { get; init; }

    public bool HasDriverOptions { get; init; }

    /// <summary>Whether no task had written to it.</summary>
    public bool IsUnwritten { get; init; }

    /// <summary>The name under which the managers wait for it.</summary>
    internal string Reference => $"{Name}@{Node}";
}

[JsonSerializable(typeof(BackupInfo))]
internal sealed partial class BackupJson : JsonSerializerContext;

/// <summary>Writes and reads backups: the description and the content, compressed and then encrypted.</summary>
internal static class BackupFile
{
    /// <summary>Maximum size of the description in bytes.</summary>
    private const int MaxInfoSize = 32 << 20;

    /// <summary>One below zstd's default, because this port of it is slower. Programs become 5 % larger for it.</summary>
    private const int Level = 2;

    /// <summary>Each thread needs about 10 MiB, and one export does not keep more of them busy.</summary>
    private const int MaxThreads = 8;

    /// <param name="writeContent">May dispose its stream, which frees the threads and buffers of the compression early.</param>
    public static async Task WriteAsync(
        Stream file,
        string passphrase,
        BackupInfo info,
        Func<Stream, Task> writeContent,
        int iterations = BackupCipher.DefaultIterations
    )
    {
        await using var encrypted = new CipherStream(file, BackupCipher.Begin(file, passphrase, iterations), isWriting: true);

        // The description is a frame of its own, so that the threads start only with the content.
        await using (var plain = new CompressionStream(encrypted, Level))
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(info, BackupJson.Default.BackupInfo);
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(length, json.Length);
            await plain.WriteAsync(length);
            await plain.WriteAsync(json);
        }

        await using (var plain = new CompressionStream(encrypted, Level))
        {
            plain.SetParameter(ZSTD_cParameter.ZSTD_c_nbWorkers, Math.Min(Environment.ProcessorCount, MaxThreads));
            await writeContent(plain);
        }

        encrypted.Finish();
    }

    /// <summary>Checks the whole file, so that nothing of a damaged one is used. Then returns a stream of the content.</summary>
    /// <param name="file">A seekable stream, which must stay open while the content is read.</param>
    /// <exception cref="IOException">The passphrase is wrong, or the file is damaged or no backup.</exception>
    public static async Task<(BackupInfo Info, Stream Content)> OpenAsync(Stream file, string passphrase, CancellationToken cancellation)
    {
        file.Position = 0;
        var decrypted = new CipherStream(file, BackupCipher.Open(file, passphrase), isWriting: false);
        Stream plain = decrypted;
        try
        {
            decrypted.Verify(cancellation);
            plain = Decompression.Open(decrypted);
            var length = new byte[sizeof(int)];
            await plain.ReadExactlyAsync(length, cancellation);
            var json = new byte[Math.Clamp(BinaryPrimitives.ReadInt32BigEndian(length), 0, MaxInfoSize)];
            await plain.ReadExactlyAsync(json, cancellation);
            return (JsonSerializer.Deserialize(json, BackupJson.Default.BackupInfo) ?? throw new JsonException(), plain);
        }
        catch (Exception e) when (e is JsonException or InvalidDataException)
        {
            await plain.DisposeAsync();
            throw new IOException("the backup has no valid description", e);
        }
        catch
        {
            await plain.DisposeAsync();
            throw;
        }
    }
}
