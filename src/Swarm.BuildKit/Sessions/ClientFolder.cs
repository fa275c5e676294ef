using Grpc.Core;
using Swarm.BuildKit.Connections;
using Swarm.Engine;
using Swarm.Engine.Build.ClientFolders;
using Swarm.Engine.Build.Dockerfiles;

namespace Swarm.BuildKit.Sessions;

/// <summary>A folder that the client provides for a build.</summary>
/// <param name="name">The client's name for it, such as "context" or "dockerfile".</param>
internal sealed class ClientFolder(ClientSession client, string name)
{
    /// <summary>Sends the folder to a receiver.</summary>
    /// <inheritdoc cref="FolderTransfer.RunAsync"/>
    public Task SendAsync(IgnoreList ignored, IFolderReceiver receiver, Action<long> received, CancellationToken cancellation) =>
        FolderTransfer.RunAsync(client, Headers(null, ignored), ignored, receiver, received, cancellation);

    /// <summary>Returns the text of a small file, or <c>null</c> if it does not exist.</summary>
    /// <exception cref="EngineException">400: the file is too large.</exception>
    public async Task<string?> ReadAsync(string path, CancellationToken cancellation)
    {
        var file = new TextReceiver(path);
        await FolderTransfer.RunAsync(client, Headers(path, IgnoreList.Empty), IgnoreList.Empty, file, static _ => { }, cancellation);
        return file.Text;
    }

    /// <param name="only">A path to read, including the targets of symbolic links, or <c>null</c> for the whole folder.</param>
    /// <param name="ignored">Patterns of files that the client neither lists nor opens.</param>
    private Metadata Headers(string? only, IgnoreList ignored)
    {
        var headers = new Metadata { { "dir-name", name } };
        if (only is not null)
        {
            headers.Add("followpaths", Uri.EscapeDataString(only));
            headers.Add("followpaths-encoded", "1");
        }

        if (RepeatedHeader.Join(ignored.Lines.Select(Uri.EscapeDataString)) is { } patterns)
        {
            headers.Add(RepeatedHeader.Name, patterns);
            headers.Add(RepeatedHeader.Name + "-encoded", "1");
        }

        return headers;
    }
}
