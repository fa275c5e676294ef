using System.Net;
using Grpc.Core;
using Swarm.Builder;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Services;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.BuildKit.Client;

/// <summary>Sends the client's folders to the daemon.</summary>
/// <param name="folders">Paths by name. The daemon can read no other folder.</param>
internal sealed class FolderService(IReadOnlyDictionary<string, string> folders) : FileSync.FileSyncBase
{
    public override Task DiffCopy(
        IAsyncStreamReader<Packet> requestStream,
        IServerStreamWriter<Packet> responseStream,
        ServerCallContext context
    ) =>
        Failures.RunAsync(async () =>
        {
            var name = Values(context, "dir-name").FirstOrDefault() ?? "";
            var path = folders.GetValueOrDefault(name)
                ?? throw EngineException.NotFound($"the client does not offer the folder \"{name}\"");
            using var files = BuildFiles.OfFolder(path);
            var selection = new FileSelection(
                path,
                [.. Values(context, RepeatedHeader.Followed), .. Values(context, "include-patterns")],
                IgnoreList.Parse(string.Join('\n', Values(context, RepeatedHeader.Excluded)))
            );
            await FolderSender.SendAsync(
                files,
                selection.Of(files),
                requestStream,
                responseStream,
                static _ => { },
                context.CancellationToken
            );
            return true;
        });

    /// <summary>Returns all values of a header. Metadata of gRPC would join them with commas, which paths may contain.</summary>
    private static IEnumerable<string> Values(ServerCallContext context, string name)
    {
        var headers = context.GetHttpContext().Request.Headers;
        var values = headers[name].OfType<string>();
        return headers[name + RepeatedHeader.Encoded] == "1" ? values.Select(WebUtility.UrlDecode).OfType<string>() : values;
    }
}
