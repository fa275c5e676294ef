using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Contracts.Values;
using Swarm.Engine.Containers;
using Swarm.Images.Archives;

namespace Swarm.Cli.Containers;

/// <summary>`docker cp`: copies by tar archives, with the rules of cp for the name at the destination.</summary>
internal static class CopyCommand
{
    /// <summary>The bits of Go's os.FileMode for folders and symbolic links.</summary>
    private const long GoDirectory = 1L << 31,
        GoLink = 1L << 27;

    public static Command Create()
    {
        var flags = new FlagSet();
        var archive = flags.Switch("archive", 'a', "Keep the owners of all files");
        var followLink = flags.Switch("follow-link", 'L', "Copy what a symbolic link at the source leads to");
        var quiet = flags.Switch("quiet", 'q', "Do not report the size of the copy; the default without a terminal");
        return new Command(
            "CONTAINER:SRC_PATH DEST_PATH|-\n        docker cp [OPTIONS] SRC_PATH|- CONTAINER:DEST_PATH",
            "Copy files and folders between a container and this machine",
            flags,
            ArgumentCount.Exactly(2),
            async call =>
            {
                var (source, target) = (Location.Parse(call.Arguments[0]), Location.Parse(call.Arguments[1]));
                var copied = (source.Container, target.Container) switch
                {
                    ({ } from, null) => await DownloadAsync(call, from, source.Path, target.Path, archive.Value, followLink.Value),
                    (null, { } to) => await UploadAsync(call, source.Path, to, target.Path, archive.Value, followLink.Value),
                    (null, null) => throw new CommandException("must specify at least one container source"),
                    _ => throw new CommandException("copying between containers is not supported"),
                };
                if (copied is { } bytes && !(quiet.IsSet ? quiet.Value : !call.Session.Streams.IsTerminal))
                {
                    await call.Session.Error.WriteLineAsync($"Successfully copied {HumanUnits.Size(bytes)} to {call.Arguments[1]}");
                }

                return 0;
            }
        );
    }

    /// <returns>The bytes of the archive; null if it went to the standard output.</returns>
    private static async Task<long?> DownloadAsync(
        Invocation call,
        string name,
        string path,
        string target,
        bool keepsOwners,
        bool followsLink
    )
    {
        var session = call.Session;
        if (target.Length == 0)
        {
            throw new CommandException("destination can not be empty");
        }

        if (target != "-" && File.Exists(target))
        {
            target = Linux.OutputFile.Resolve(target);
        }

        var container = await CopyTarget.FindAsync(call, name, isWritten: false);

        // The copy of a link's target has the link's name. A relative path starts at the container's root.
        var named = path.StartsWith('/') ? path : "/" + path;
        if (followsLink && await StatAsync(call, container, path) is { IsLink: true } link)
        {
            path = link.Target;
        }

        using var response = await session.Engine.RequestAsync(HttpMethod.Get, ArchivePath(container, path), call.Cancellation);
        await using var tar = await response.Content.ReadAsStreamAsync(call.Cancellation);
        if (target == "-")
        {
            await tar.CopyToAsync(session.Streams.Output, call.Cancellation);
            return null;
        }

        var source = StatOf(response) ?? throw new CommandException("the engine did not describe the source");
        var destination = CopyDestination.Choose(
            source.IsFolder,
            named,
            target,
            Directory.Exists(target) ? new PathInfo(IsFolder: true)
                : File.Exists(target) ? new PathInfo(IsFolder: false)
                : null
        );
        if (!Directory.Exists(destination.Folder))
        {
            throw new CommandException($"invalid output path: directory \"{destination.Folder}\" does not exist");
        }

        var counted = new CountingStream(tar);
        await using var renamed = TarNames.Replace(counted, destination.Name);
        ArchiveExtractor.Extract(
            renamed,
            Path.GetFullPath(destination.Folder),
            new ExtractOptions
            {
                RejectTypeChange = true,
                KeepRoot = true,
                Owner = keepsOwners ? null : Linux.FileOwner.OfProcess,
            }
        );
        return counted.Count;
    }

    private static async Task<long?> UploadAsync(
        Invocation call,
        string source,
        string name,
        string path,
        bool keepsOwners,
        bool followsLink
    )
    {
        var container = await CopyTarget.FindAsync(call, name, isWritten: true);
        var target = await StatAsync(call, container, path);
        if (target is { IsLink: true })
        {
            path = target.Target;
            target = await StatAsync(call, container, path);
        }

        var query = new QueryString().Add("noOverwriteDirNonDir", true).Add("copyUIDGID", keepsOwners);
        if (source == "-")
        {
            if (target is not { IsFolder: true })
            {
                throw new CommandException($"destination \"{name}:{path}\" must be a directory");
            }

            await PutAsync(call, container, query.Add("path", path), new StreamContent(call.Session.Streams.Input));
            return null;
        }

        if (source.Length == 0)
        {
            throw new CommandException("source can not be empty");
        }

        var (file, named) = (new FileInfo(source), source);
        if (followsLink && file.LinkTarget is not null && file.ResolveLinkTarget(returnFinalTarget: true) is { } final)
        {
            source = final.FullName;
        }

        var isFolder = Directory.Exists(source) && (followsLink || file.LinkTarget is null || source.EndsWith('/'));
        if (!isFolder && !file.Exists && file.LinkTarget is null)
        {
            throw new CommandException($"lstat {Path.GetFullPath(source)}: no such file or directory");
        }

        var destination = CopyDestination.Choose(isFolder, named, path, target is null ? null : new PathInfo(target.IsFolder));
        var content = new ArchiveContent(output => TreeArchiver.WriteAs(source, destination.Name, output));
        await PutAsync(call, container, query.Add("path", destination.Folder), content);
        return content.Written;
    }

    private static async Task PutAsync(Invocation call, CopyTarget container, QueryString query, HttpContent content)
    {
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-tar");
        var path = $"{container.Route}{query}";
        using var response = await call.Session.Engine.RequestAsync(HttpMethod.Put, path, call.Cancellation, content);
    }

    private static string ArchivePath(CopyTarget container, string path) => $"{container.Route}{new QueryString().Add("path", path)}";

    /// <summary>Returns null if the path does not exist.</summary>
    private static async Task<Stat?> StatAsync(Invocation call, CopyTarget container, string path)
    {
        try
        {
            using var response = await call.Session.Engine.RequestAsync(HttpMethod.Head, ArchivePath(container, path), call.Cancellation);
            return StatOf(response);
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private static Stat? StatOf(HttpResponseMessage response)
    {
        if (!response.Headers.TryGetValues("X-Docker-Container-Path-Stat", out var values))
        {
            return null;
        }

        var stat = JsonSerializer.Deserialize(Convert.FromBase64String(values.First()), EngineJson.Default.PathStat);
        return stat is null ? null : new Stat((stat.Mode & GoDirectory) != 0, (stat.Mode & GoLink) != 0, stat.LinkTarget);
    }

    private sealed record Stat(bool IsFolder, bool IsLink, string Target);

    private sealed record Location(string? Container, string Path)
    {
        /// <summary>Parses CONTAINER:PATH. A text that starts with / or . is always a local path.</summary>
        public static Location Parse(string text)
        {
            var colon = text.IndexOf(':', StringComparison.Ordinal);
            return colon <= 0 || text[0] is '/' or '.' ? new Location(null, text) : new Location(text[..colon], text[(colon + 1)..]);
        }
    }
}
