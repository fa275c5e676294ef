using System.Text;
using Swarm.Builder;
using Swarm.BuildKit.Client;
using Swarm.Cli.Builds;
using Swarm.Images.Dockerfiles;

namespace Swarm.Cli.Tests;

public sealed class BuildFlagsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("build-flags-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("no-such-folder", "unable to prepare context: path \"no-such-folder\" not found")]
    [InlineData("-f - -", "invalid argument: can't use stdin for both build context and dockerfile")]
    [InlineData("-f no-such-file /", "no-such-file: no such file or directory")]
    [InlineData("--secret src=x /", "secret missing ID")]
    [InlineData("--secret id=x,src=no-such-file /", "failed to stat no-such-file: no such file or directory")]
    [InlineData("--secret id=x,path=y /", "unexpected key 'path' in 'path=y'")]
    [InlineData("--ssh default=no-such-key /", "no SSH agent or key at no-such-key: no such file")]
    [InlineData("--build-context x /", "invalid context value: x, expected key=value")]
    [InlineData("--build-context x=no-such-folder /", "failed to get build context x: no-such-folder is neither a folder nor a URL")]
    [InlineData("-o type=other /", "unsupported output type \"other\": use local, tar, image, registry, docker or oci")]
    [InlineData("-o type=local /", "dest is required for local output")]
    [InlineData("-o type=tar,dest=no-such-folder/a.tar /", "cannot write no-such-folder/a.tar: its folder does not exist")]
    [InlineData("-t a:b:c /", "invalid tag \"a:b:c\": invalid reference format")]
    [InlineData("--push /", "tag is needed when pushing to registry")]
    [InlineData("--provenance mode=max --attest type=provenance /", "duplicate attestation of type provenance")]
    [InlineData("--attest mode=max /", "type is required for an attestation")]
    [InlineData("--cache-to type=local /", "dest is required for a local cache")]
    [InlineData("--no-cache --no-cache-filter a /", "--no-cache and --no-cache-filter cannot currently be used together")]
    [InlineData("--call other /", "invalid call \"other\": use build, check, outline or targets")]
    public async Task Invalid_flag_fails_before_the_first_request(string line, string message)
    {
        using var error = new MemoryStream();
        var status = await new CommandLine("swarm", []).RunAsync(
            ["--config", _folder, "-H", $"unix://{_folder}/none", "build", .. line.Split(' ')],
            new StandardStreams(Stream.Null, Stream.Null, error),
            TimeProvider.System,
            CancellationToken.None
        );
        Assert.Equal(1, status);
        Assert.EndsWith(message + "\n", Encoding.UTF8.GetString(error.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "", "a a/b a/b/c a/d e link")]
    [InlineData("a", "", "e link")]
    [InlineData("*\n!a/b", "", "a a/b a/b/c")]
    [InlineData("*\n!**/c", "", "a a/b a/b/c")]
    [InlineData("", "e", "e")]
    [InlineData("", "a/d", "a a/d")]
    [InlineData("", "link/c", "a a/b a/b/c link")]
    [InlineData("", "a/*", "a a/b a/b/c a/d")]
    [InlineData("", "../e", "e")]
    [InlineData("", "none", "")]
    public void Only_files_that_the_engine_needs_are_listed(string ignored, string only, string expected)
    {
        Directory.CreateDirectory(Path.Combine(_folder, "a", "b"));
        foreach (var name in new[] { "a/b/c", "a/d", "e" })
        {
            File.WriteAllText(Path.Combine(_folder, name), "");
        }

        File.CreateSymbolicLink(Path.Combine(_folder, "link"), "/a/b");
        using var files = BuildFiles.OfFolder(_folder);
        var selection = new FileSelection(_folder, only.Length > 0 ? [only] : [], IgnoreList.Parse(ignored));
        Assert.Equal(expected, string.Join(' ', selection.Of(files).Select(file => file.Path)));
    }

    [Fact]
    public async Task Secret_from_a_pipe_is_read_only_until_it_is_too_large()
    {
        var pipe = Path.Combine(_folder, "pipe");
        Tar.Run("mkfifo", pipe);
        var writing = Task.Run(() => Tar.Run("sh", "-c", $"head -c 1M /dev/zero >{pipe} || true"));
        Assert.Equal((500 << 10) + 1, new BuildSecrets().Parse([$"id=a,src={pipe}"])["a"]().Length);
        await writing;
    }

    [Fact]
    public void File_of_a_secret_is_read_once_for_all_steps_and_ids()
    {
        var file = Path.Combine(_folder, "token");
        File.WriteAllText(file, "first");
        var secrets = new BuildSecrets().Parse([$"id=a,src={file}", $"id=b,src={file}"]);
        Assert.Equal("first"u8.ToArray(), secrets["a"]());
        File.WriteAllText(file, "");
        Assert.All(secrets.Values, read => Assert.Equal("first"u8.ToArray(), read()));
    }
}
