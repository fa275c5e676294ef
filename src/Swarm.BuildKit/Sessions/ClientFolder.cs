using Grpc.Core;
using Swarm.Builder.ClientFolders;
using Swarm.BuildKit.Connections;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.BuildKit.Sessions;

/// <summary>A folder that the client provides for a build.</summary>
/// <param name="name">The client's name for it, such as "context" or "dockerfile".</param>
internal sealed class ClientFolder(ClientSession client, string name)
{
    /// <summary>Sends the folder to a receiver.</summary>
    /// <param name="only">Paths to send, including the targets of symbolic links. Empty for the whole folder.</param>
    /// <inheritdoc cref="FolderTransfer.RunAsync"/>
    public Task SendAsync(
        IReadOnlyList<string> only,
        IgnoreList ignored,
        IFolderReceiver receiver,
        Action<long> received,
        CancellationToken cancellation
    )
    {
        // A client without one of these headers lists more files than necessary.
        var headers = new Metadata { { "dir-name", name } };
        RepeatedHeader.TryAdd(headers, RepeatedHeader.Excluded, ignored.Lines);
        RepeatedHeader.TryAdd(headers, RepeatedHeader.Followed, only);
        return FolderTransfer.RunAsync(client, headers, ignored, receiver, received, cancellation);
    }

    /// <summary>Returns the text of a small file, or <c>null</c> if it does not exist.</summary>
    /// <exception cref="EngineException">400: the file is too large.</exception>
    public async Task<string?> ReadAsync(string path, CancellationToken cancellation)
    {
        var file = new TextReceiver(path);
        await SendAsync([path], IgnoreList.Empty, file, static _ => { }, cancellation);
        return file.Text;
    }
}
