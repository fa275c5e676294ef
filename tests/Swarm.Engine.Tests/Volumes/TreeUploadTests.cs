using Swarm.Engine.Volumes;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Tests.Volumes;

public sealed class TreeUploadTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("swarm-upload-").FullName;
    private bool _isWhole;

    public TreeUploadTests()
    {
        Directory.CreateDirectory($"{_root}/source/inner/own");
        Directory.CreateDirectory($"{_root}/copy/_data");
        File.WriteAllText($"{_root}/source/table", "row");
        File.WriteAllText($"{_root}/source/inner/own/other", "other");
    }

    private string[] Arrived =>
        [.. Directory.GetFileSystemEntries($"{_root}/copy/_data", "*", SearchOption.AllDirectories).Select(Path.GetFileName).Order()!];

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Part_with_its_own_volume_is_left_out()
    {
        Receive(Sent(new TreeUpload($"{_root}/source", "source", ["inner/own"], default)));
        Assert.Equal(["inner", "table"], Arrived);
        Assert.True(_isWhole);
    }

    [Fact]
    public void Single_file_arrives_alone_under_the_name_of_its_link()
    {
        var upload = new TreeUpload($"{_root}/source/table", "link", [], default);
        Receive(Sent(upload));
        Assert.Equal(["link"], Arrived);
        Assert.Equal((3, "row"), (upload.Size, File.ReadAllText($"{_root}/copy/_data/link")));
    }

    [Fact]
    public void Tree_that_has_changed_gets_no_end()
    {
        var upload = new TreeUpload($"{_root}/source", "source", [], default);
        File.AppendAllText($"{_root}/source/table", "s");
        Assert.Contains("has changed while it was sent", Assert.Throws<IOException>(() => Sent(upload)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stream_that_is_cut_off_or_damaged_makes_no_whole_copy(bool isCut)
    {
        var bytes = Sent(new TreeUpload($"{_root}/source", "source", [], default));
        bytes[^2] ^= (byte)(isCut ? 0 : 1);
        Assert.ThrowsAny<IOException>(() => Receive(isCut ? bytes[..^1] : bytes));
        Assert.False(_isWhole);
    }

    [Theory]
    [InlineData("row", false)]
    [InlineData("", true)]
    public void Streamed_content_stays_data_when_it_is_deleted_and_empty_files_are_none(string content, bool isEmpty)
    {
        File.WriteAllText($"{_root}/source/table", content);
        Receive(Sent(new TreeUpload($"{_root}/source", "source", ["inner/own"], default)));
        var files = new SentFiles($"{_root}/copy/_data");
        Assert.Equal(isEmpty, files.IsEmpty);
        File.Delete($"{_root}/copy/_data/table");
        Assert.True(files.IsWritten);
    }

    [Fact]
    public void Owners_are_those_that_containers_see()
    {
        var bytes = Sent(new TreeUpload($"{_root}/source", "source", [], default));
        var plain = new TreeReader(new MemoryStream(bytes)).ReadEntry()!.Owner;
        var ids = new IdMap([new(0, 100_000, 65_536)], [new(0, 200_000, 65_536)]);
        Assert.Equal((plain.User + 100_000, plain.Group + 200_000), new TreeReader(new MemoryStream(bytes), ids).ReadEntry()!.Owner);
    }

    private static byte[] Sent(TreeUpload upload)
    {
        using var stream = new MemoryStream();
        upload.WriteTo(stream, default);
        return stream.ToArray();
    }

    private void Receive(byte[] bytes)
    {
        new IncomingCopy("data", $"{_root}/copy/_data", () => _isWhole = true).Receive(new MemoryStream(bytes), IdMap.None, default);
    }
}
