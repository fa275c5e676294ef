using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;

namespace Swarm.Images.Tests.Archives;

/// <summary>Archives of trees that change while they are read.</summary>
public sealed class LiveTreeTests : IDisposable
{
    private const int Size = 1 << 20;

    private readonly string _root = Directory.CreateTempSubdirectory("live-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(0)]
    [InlineData(2 * Size)]
    public void Files_that_change_or_vanish_are_named_and_the_others_are_whole(int newSize)
    {
        File.WriteAllBytes($"{_root}/a", new byte[Size]);
        File.WriteAllText($"{_root}/b", "gone");
        File.WriteAllText($"{_root}/c", "kept");
        using var archive = new Interrupted(() =>
        {
            File.WriteAllBytes($"{_root}/a", new byte[newSize]);
            File.Delete($"{_root}/b");
        });
        var changed = new ChangedFiles();
        using var folder = DirectoryCalls.OpenRoot(_root);
        TreeArchiver.WriteLive(folder, archive, IdMap.None, changed.Add);

        Assert.Equal(["./a", "./b"], changed.Names);
        var reader = new TarReader(new MemoryStream(archive.ToArray()));
        Assert.Equal((0, Size, 4), (reader.Next()!.Size, reader.Next()!.Size, reader.Next()!.Size));
        Assert.Equal("kept"u8.ToArray(), reader.ReadAll(4));
    }

    [Theory]
    [InlineData(1024, 0)]
    [InlineData(2 * Size, 0)]
    [InlineData(Size, 1)]
    [InlineData(Size + 512, 500)]
    public async Task List_is_split_from_the_archive_if_there_is_one(int length, int count)
    {
        var (sent, copy, changed) = (new MemoryStream(), new MemoryStream(), new ChangedFiles());
        var archive = Enumerable.Range(0, length).Select(at => (byte)(at % 251)).ToArray();
        sent.Write(archive);
        for (var i = 0; i < count; i++)
        {
            changed.Add([(byte)'\n', .. Enumerable.Repeat((byte)0xff, 255)]);
        }

        if (count > 0)
        {
            changed.WriteTo(sent);
        }

        sent.Position = 0;
        var received = await ChangedFiles.SplitAsync(sent, copy, default);
        Assert.Equal(archive, copy.ToArray());
        Assert.Equal(count, received.Count);
        Assert.Equal(changed.Names, received.Names);
    }

    /// <summary>Makes a change in the middle of the first large file.</summary>
    private sealed class Interrupted(Action change) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (Length < Size / 2 && Length + buffer.Length >= Size / 2)
            {
                change();
            }

            base.Write(buffer);
        }
    }
}
