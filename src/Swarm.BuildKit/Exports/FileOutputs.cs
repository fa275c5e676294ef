using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Swarm.Builder;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Registry;

namespace Swarm.BuildKit.Exports;

/// <summary>
/// Sends the files of the images to the client, as a folder or as a tar archive. Several platforms get a folder each, such
/// as linux_arm64. Requested provenance is a file among those of its image.
/// </summary>
internal sealed class FileOutputs(ImageBuilder builder, ExportContext context)
{
    private const UnixFileMode FolderMode = (UnixFileMode)0b111_101_101;

    private DateTimeOffset FolderTime => context.Outcome.SourceDate ?? context.Outcome.Finished;

    public async Task SendFolderAsync(OutputRequest output, CancellationToken cancellation)
    {
        var client = await context.Client();
        await context.Progress.ShowAsync("exporting to client directory", async report =>
        {
            CheckMerge(output);
            foreach (var image in context.Outcome.Images)
            {
                using var root = Open(image);
                await (
                    Splits(output)
                        ? SendBelowAsync(client, ExportContext.HeadersOf(output), root, FolderOf(image), Sent, cancellation)
                        : FolderSender.SendAsync(client, ExportContext.HeadersOf(output), root, Sent, cancellation)
                );
            }

            return true;

            void Sent(long bytes) => report("copying files", bytes);
        });
    }

    public async Task SendArchiveAsync(OutputRequest output, CancellationToken cancellation)
    {
        var client = await context.Client();
        await context.Progress.ShowAsync("exporting to client tarball", async report =>
        {
            CheckMerge(output);
            await client.SendFileAsync(ExportContext.HeadersOf(output), Write, bytes => report("copying files", bytes), cancellation);
            return true;
        });

        void Write(Stream archive)
        {
            var writer = new TarWriter(archive);
            foreach (var image in context.Outcome.Images)
            {
                Append(writer, image, Splits(output) ? FolderOf(image) : "");
            }

            writer.Finish();
        }
    }

    private bool Splits(OutputRequest output) => output.SplitsPlatforms ?? context.Outcome.IsMultiPlatform;

    private static string FolderOf(BuiltImage image) => image.Platform.ToString().Replace('/', '_');

    /// <exception cref="EngineException">409: the platforms share one folder, and one would overwrite a file of another.</exception>
    private void CheckMerge(OutputRequest output)
    {
        var owners = new Dictionary<string, BuiltImage>();
        foreach (var image in Splits(output) || context.Outcome.Images.Count == 1 ? [] : context.Outcome.Images)
        {
            using var root = builder.OpenFiles(image.Id);
            foreach (var file in root.List().Where(file => !file.IsFolder && !owners.TryAdd(file.Path, image)))
            {
                throw EngineException.Conflict(
                    $"{owners[file.Path].Platform} and {image.Platform} both have the file {file.Path}: remove platform-split=false"
                );
            }
        }
    }

    private BuildFiles Open(BuiltImage image)
    {
        var files = OpenWithProvenance(image);
        files.Modified = context.Outcome.SourceDate;
        return files;
    }

    private BuildFiles OpenWithProvenance(BuiltImage image)
    {
        if (context.Provenance is not { Request: { IsDefault: false } request } provenance)
        {
            return builder.OpenFiles(image.Id);
        }

        // Platforms may share a folder, so the name tells them apart.
        var name =
            context.Outcome.Images.Count > 1
                ? Path.ChangeExtension(request.FileName, FolderOf(image) + Path.GetExtension(request.FileName))
                : request.FileName;
        return builder.OpenFiles(image.Id, name, root => provenance.Of(image).ToStatement(Hashes(root)));
    }

    private static IEnumerable<(string, Digest)> Hashes(BuildFiles root)
    {
        foreach (var file in root.List().Where(file => file is { IsFolder: false, Link: null }))
        {
            using var content = root.Open(file.Path);
            yield return (file.Path, Digest.FromHash(SHA256.HashData(content)));
        }
    }

    /// <summary>Writes the files of an image, below a folder unless its name is empty.</summary>
    private void Append(TarWriter writer, BuiltImage image, string folder)
    {
        if (folder.Length > 0)
        {
            writer.Write(
                new TarEntry
                {
                    Type = TarEntryType.Directory,
                    Name = Encoding.UTF8.GetBytes(folder),
                    Mode = (int)FolderMode,
                    Modified = new TarTime(FolderTime.ToUnixTimeSeconds()),
                }
            );
        }

        using var root = Open(image);
        root.AppendTo(writer, folder);
    }

    private async Task SendBelowAsync(
        ClientSession client,
        Metadata headers,
        BuildFiles root,
        string folder,
        Action<long> sent,
        CancellationToken cancellation
    )
    {
        try
        {
            using var call = new FileSend.FileSendClient(client.Invoker).DiffCopy(headers, cancellationToken: cancellation);
            var files = root.List().Prepend(new BuildFile("", FolderMode, 0, FolderTime, IsFolder: true, Link: null));
            await FolderSender.SendAsync(root, files, call.ResponseStream, new BelowFolder(call.RequestStream, folder), sent, cancellation);
            await call.RequestStream.CompleteAsync();
            await call.ResponseStream.MoveNext(cancellation);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    /// <summary>Moves the listed files into a folder. The empty path becomes the folder itself.</summary>
    private sealed class BelowFolder(IAsyncStreamWriter<Packet> packets, string folder) : IAsyncStreamWriter<Packet>
    {
        public WriteOptions? WriteOptions
        {
            get => packets.WriteOptions;
            set => packets.WriteOptions = value;
        }

        public Task WriteAsync(Packet message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(Packet message, CancellationToken cancellationToken)
        {
            if (message.Stat is { } stat)
            {
                stat.Path = stat.Path.Length > 0 ? $"{folder}/{stat.Path}" : folder;
                stat.LinkName = FolderSender.IsHardLink(stat) ? $"{folder}/{stat.LinkName}" : stat.LinkName;
            }

            return packets.WriteAsync(message, cancellationToken);
        }
    }
}
