using System.Net.Http.Headers;
using System.Text;
using Swarm.Api.Client;
using Swarm.Cli.Containers;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;

namespace Swarm.Cli.Builds;

/// <summary>Sends the context of a classic build as an archive. A remote context is a parameter of the request instead.</summary>
internal static class ClassicContext
{
    private const string IgnoreFile = IgnoreList.FileName;

    /// <summary>Name in the archive for a Dockerfile outside the context.</summary>
    private const string AddedDockerfile = ".dockerfile.added";

    private const int AddedMode = 0b110_000_000,
        TarBlock = 512;

    /// <returns>The request's body, or `null` for a remote context.</returns>
    /// <exception cref="CommandException">There is no Dockerfile.</exception>
    public static HttpContent? Open(BuildInputs inputs, QueryString query)
    {
        if (inputs.Archive is { } archive)
        {
            query.Add("dockerfile", inputs.DockerfileName);
            return Typed(new StreamContent(archive));
        }

        if (inputs.ContextPath is not { } root)
        {
            query.Add("remote", inputs.RemoteContext).Add("dockerfile", inputs.DockerfileName);
            return null;
        }

        var file = inputs.DockerfilePath!;
        if (!File.Exists(file))
        {
            throw new CommandException(
                $"unable to prepare context: unable to evaluate symlinks in Dockerfile path: lstat {file}: no such file or directory"
            );
        }

        var name = Path.GetRelativePath(root, file);
        var isAdded = name.StartsWith("../", StringComparison.Ordinal);
        query.Add("dockerfile", isAdded ? AddedDockerfile : name);
        return Typed(new ArchiveContent(output => Write(root, file, isAdded ? null : name, output)));
    }

    /// <param name="name">The Dockerfile's path in the context, or `null` if it is elsewhere.</param>
    private static void Write(string root, string dockerfile, string? name, Stream output)
    {
        var text = IgnoreList.TextOf(root, dockerfile);
        var ignored = IgnoreList.Parse(text ?? "");
        if (name is null)
        {
            // The ignore file lists both files, so the engine removes them from the context after reading them.
            Add(output, AddedDockerfile, File.ReadAllBytes(dockerfile));
            Add(output, IgnoreFile, Encoding.UTF8.GetBytes($"{text ?? IgnoreFile}\n{AddedDockerfile}\n"));
        }

        TreeArchiver.Write(root, output, skips: (path, isFolder) =>
            Encoding.UTF8.GetString(path) is var entry && name is null && entry is IgnoreFile or AddedDockerfile
            || (ignored.Skips(path, isFolder) && !IsNeeded(entry, isFolder))
        );

        // The engine needs the ignore file and the Dockerfile even if they are ignored.
        bool IsNeeded(string entry, bool isFolder) =>
            entry == IgnoreFile || entry == name || (isFolder && name?.StartsWith(entry + "/", StringComparison.Ordinal) == true);
    }

    private static void Add(Stream output, string name, byte[] content)
    {
        var entry = new TarEntry
        {
            Type = TarEntryType.File,
            Name = Encoding.UTF8.GetBytes(name),
            Mode = AddedMode,
        };
        new TarWriter(output).Write(entry, content);

        // Pad the last block, because the rest of the archive has its own writer.
        output.Write(new byte[(TarBlock - content.Length % TarBlock) % TarBlock]);
    }

    private static HttpContent Typed(HttpContent content)
    {
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-tar");
        return content;
    }
}
