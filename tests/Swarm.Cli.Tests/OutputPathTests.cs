using System.Net.Sockets;

namespace Swarm.Cli.Tests;

/// <summary>Commands that write a file replace no device, pipe or socket. A socket stands for all, because it needs no root.</summary>
public sealed class OutputPathTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-output-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("save busybox -o")]
    [InlineData("export web -o")]
    [InlineData("cp web:/etc/hosts")]
    public async Task Special_file_is_refused_before_the_engine_is_asked(string line)
    {
        var path = Path.Combine(_folder.FullName, "special");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));

        var run = await ClientRun.OfAsync("swarm", ["-H", $"unix://{_folder.FullName}/none", .. line.Split(' '), path]);

        Assert.Equal(
            (1, $"invalid output path: \"{path}\" must be a directory or a regular file: got a socket\n"),
            (run.Status, run.Error)
        );
    }

    [Fact]
    public async Task Backup_is_written_through_a_link()
    {
        var target = Path.Combine(_folder.CreateSubdirectory("disk").FullName, "cluster.backup");
        File.CreateSymbolicLink(Path.Combine(_folder.FullName, "link"), target);
        using var location = new Backups.FolderLocation(_folder.FullName);
        await location.StoreAsync("link", file => file.WriteAsync("state"u8.ToArray()).AsTask(), CancellationToken.None);
        Assert.Equal("state", File.ReadAllText(target));
    }
}
