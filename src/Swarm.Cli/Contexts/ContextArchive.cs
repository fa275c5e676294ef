using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Images.Archives;

namespace Swarm.Cli.Contexts;

/// <summary>An exported context in the format of docker's client: meta.json and tls/ENDPOINT/FILE in a tar or zip archive.</summary>
/// <param name="Meta">Describes the context.</param>
/// <param name="TlsFiles">Contents by ENDPOINT/FILE.</param>
internal sealed record ContextArchive(JsonObject Meta, IReadOnlyDictionary<string, byte[]> TlsFiles)
{
    /// <summary>Maximum size of an archive and of its content, in bytes.</summary>
    private const int MaxSize = 10 << 20;

    private const string MetaFile = "meta.json",
        TlsFolder = "tls";

    private const int ReadableByAll = 0b110_100_100,
        FolderOfOwner = 0b111_000_000,
        FileOfOwner = 0b110_000_000;

    public void Write(Stream output)
    {
        var writer = new TarWriter(output);
        Add(MetaFile, TarEntryType.File, ReadableByAll, Encoding.UTF8.GetBytes(Meta.ToJsonString()));
        Add(TlsFolder, TarEntryType.Directory, FolderOfOwner, []);
        foreach (var endpoint in TlsFiles.GroupBy(file => file.Key.Split('/')[0]))
        {
            Add($"{TlsFolder}/{endpoint.Key}", TarEntryType.Directory, FolderOfOwner, []);
            foreach (var (path, content) in endpoint)
            {
                Add($"{TlsFolder}/{path}", TarEntryType.File, FileOfOwner, content);
            }
        }

        writer.Finish();

        void Add(string name, TarEntryType type, int mode, byte[] content) =>
            writer.Write(
                new TarEntry
                {
                    Type = type,
                    Name = Encoding.UTF8.GetBytes(name),
                    Mode = mode,
                },
                content
            );
    }

    /// <exception cref="CommandException">The content is not an exported context.</exception>
    public static async Task<ContextArchive> ReadAsync(Stream input, CancellationToken cancellation)
    {
        using var all = new MemoryStream();
        var chunk = new byte[64 * 1024];
        for (int read; (read = await input.ReadAsync(chunk, cancellation)) > 0; )
        {
            all.Write(chunk, 0, read);
            if (all.Length > MaxSize)
            {
                throw TooLarge();
            }
        }

        all.Position = 0;
        try
        {
            return Of(all.GetBuffer().AsSpan().StartsWith("PK"u8) ? FromZip(all) : FromTar(all));
        }
        catch (Exception e) when (e is InvalidDataException or JsonException)
        {
            throw new CommandException($"invalid context: {e.Message}");
        }
    }

    private static CommandException TooLarge() => new($"invalid context: it has more than {MaxSize >> 20} MiB");

    private static ContextArchive Of(IEnumerable<(string Name, byte[] Content)> files)
    {
        JsonObject? meta = null;
        var tls = new Dictionary<string, byte[]>();
        foreach (var (name, content) in files)
        {
            var parts = name.Split('/');
            if (name == MetaFile)
            {
                meta = JsonNode.Parse(content) as JsonObject;
            }
            else if (parts is [TlsFolder, _, _] && !parts.Any(part => part is "" or "." or ".."))
            {
                tls[name[(TlsFolder.Length + 1)..]] = content;
            }
            else
            {
                throw new CommandException($"{name}: unexpected context file");
            }
        }

        return meta is null ? throw new CommandException("invalid context: no metadata found") : new ContextArchive(meta, tls);
    }

    private static IEnumerable<(string, byte[])> FromTar(Stream content)
    {
        var reader = new TarReader(content);
        while (reader.Next() is { } entry)
        {
            if (entry.Type == TarEntryType.File)
            {
                yield return (entry.NameText, reader.ReadAll(MaxSize));
            }
        }
    }

    private static IEnumerable<(string, byte[])> FromZip(Stream content)
    {
        using var archive = new ZipArchive(content);
        var left = MaxSize;
        foreach (var entry in archive.Entries.Where(entry => !entry.FullName.EndsWith('/')))
        {
            if (entry.Length > left)
            {
                throw TooLarge();
            }

            // The size in the archive may be wrong, so read one byte more.
            using var file = entry.Open();
            var buffer = new byte[entry.Length + 1];
            var length = file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
            left = length < buffer.Length ? left - length : throw new InvalidDataException($"{entry.FullName} is larger than announced");
            yield return (entry.FullName, buffer[..length]);
        }
    }
}
