using System.Text;
using Swarm.Builder.ClientFolders;
using Swarm.Images.Archives;

namespace Swarm.Builder.Tests;

/// <summary>A folder of a client that records which files it is asked for.</summary>
internal sealed class FakeFolder
{
    public static readonly TarTime Time = new(1_800_000_000, 5);

    private readonly List<(ListedFile File, string Text)> _files = [];

    public List<string> Sent { get; } = [];

    /// <summary>The connection breaks in the middle of this file.</summary>
    public string? BreaksAt { get; init; }

    /// <param name="path">A slash at its end makes it a directory.</param>
    /// <param name="text">"->TARGET" makes it a symbolic link.</param>
    public FakeFolder With(string path, string text = "", TarTime? modified = null, int mode = 0b111_101_101, string version = "")
    {
        var file = new ListedFile(path.TrimEnd('/'), TarEntryType.File, mode, text.Length, modified ?? Time) { Version = version };
        _files.Add(
            (
                path.EndsWith('/') ? file with { Type = TarEntryType.Directory }
                : text.StartsWith("->", StringComparison.Ordinal)
                    ? file with
                    {
                        Type = TarEntryType.SymbolicLink,
                        Size = 0,
                        Link = text[2..],
                    }
                : file,
                text
            )
        );
        return this;
    }

    /// <param name="key">Empty to keep no copy.</param>
    public NamedContext AsContext(string key = "") => new(Local: new LocalSource(key, SendAsync));

    public async Task SendAsync(IFolderReceiver receiver, CancellationToken cancellation)
    {
        foreach (var at in await receiver.SelectAsync(_files.ConvertAll(file => file.File), cancellation))
        {
            var (file, text) = _files[at];
            Sent.Add(file.Path);
            receiver.Write(at, Encoding.UTF8.GetBytes(text));
            if (file.Path == BreaksAt)
            {
                throw new IOException("the connection broke");
            }

            if (text.Length > 0)
            {
                receiver.Write(at, []);
            }
        }
    }
}
