using System.Text;
using Swarm.Builder.ClientFolders;
using Swarm.BuildKit.Connections;
using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.BuildKit.Sessions;

/// <summary>Receives one small file of a client's folder, following symbolic links.</summary>
internal sealed class TextReceiver(string path) : IFolderReceiver
{
    /// <summary>Maximum number of symbolic links to follow, the same as in the kernel (path_resolution(7)).</summary>
    private const int MaxLinks = 40;

    private MemoryStream? _content;

    /// <summary><c>null</c> if the file does not exist.</summary>
    public string? Text => _content is null ? null : new StreamReader(new MemoryStream(_content.ToArray()), Encoding.UTF8).ReadToEnd();

    public Task<IReadOnlyList<int>> SelectAsync(IReadOnlyList<ListedFile> files, CancellationToken cancellation)
    {
        var target = path;
        for (var links = 0; links < MaxLinks && files.Index().FirstOrDefault(Is) is (var at, { } file); links++)
        {
            if (file.Type != TarEntryType.SymbolicLink)
            {
                _content = new MemoryStream();
                return Task.FromResult<IReadOnlyList<int>>(file.Type == TarEntryType.File ? [at] : []);
            }

            target = Path.GetFullPath(Path.Combine("/", Path.GetDirectoryName(target)!, file.Link))[1..];
        }

        return Task.FromResult<IReadOnlyList<int>>([]);

        bool Is((int At, ListedFile File) entry) => entry.File.Path == target;
    }

    public void Write(int file, ReadOnlySpan<byte> content)
    {
        if (_content!.Length + content.Length > MessageLimits.MaxSize)
        {
            throw EngineException.BadRequest($"{path} has more than {MessageLimits.MaxSize} bytes");
        }

        _content.Write(content);
    }
}
