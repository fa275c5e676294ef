using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;

namespace Swarm.Cli.Tests;

public sealed class ContextTests : IDisposable
{
    private const string Meta =
        """{"Name":"old","Metadata":{"Description":"shop","other":1},"Endpoints":"""
        + """{"docker":{"Host":"tcp://10.0.0.1:2376","SkipTLSVerify":true}}}""";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-contexts-");

    private string Archive => Path.Combine(_folder.FullName, "exported");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Exported_context_is_imported_with_its_TLS_files()
    {
        var authority = Path.Combine(_folder.FullName, "authority");
        File.WriteAllText(authority, "a certificate");
        await OkAsync("create", "first", "--description", "shop", "--docker", $"host=tcp://10.0.0.1:2376,ca={authority}");
        Assert.Equal($"Written file \"{Archive}\"\n", (await OkAsync("export", "first", Archive)).Error);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Archive));
        var imported = await OkAsync("import", "second", Archive);
        Assert.Equal(("second\n", "Successfully imported context \"second\"\n"), (imported.Output, imported.Error));
        Assert.Equal(
            "shop tcp://10.0.0.1:2376 [ca.pem]\n",
            (
                await OkAsync("inspect", "-f", "{{.Metadata.Description}} {{.Endpoints.docker.Host}} {{.TLSMaterial.docker}}", "second")
            ).Output
        );
        var copy = Directory.GetFiles(Path.Combine(_folder.FullName, "contexts", "tls"), "ca.pem", SearchOption.AllDirectories);
        Assert.Equal(["a certificate", "a certificate"], copy.Select(File.ReadAllText));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fields_of_other_programs_survive_import_update_and_copy(bool isZip)
    {
        WriteArchive(isZip, ("meta.json", Meta));
        await OkAsync("import", "new", Archive);
        await OkAsync("update", "new", "--description", "changed");
        await OkAsync("create", "copy", "--from", "new");
        var meta = JsonNode.Parse((await OkAsync("inspect", "copy")).Output)![0]!;
        Assert.Equal("""{"Host":"tcp://10.0.0.1:2376","SkipTLSVerify":true}""", meta["Endpoints"]!["docker"]!.ToJsonString());
        var stored = Directory.GetFiles(Path.Combine(_folder.FullName, "contexts", "meta"), "meta.json", SearchOption.AllDirectories);
        Assert.All(stored.Select(file => JsonNode.Parse(File.ReadAllText(file))!["Metadata"]!.ToJsonString()), json =>
            Assert.Contains("\"other\":1", json, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("tls/docker/ca.pem", "invalid context: no metadata found")]
    [InlineData("tls/../../escaped", "tls/../../escaped: unexpected context file")]
    [InlineData("tls/docker/../../../escaped", "tls/docker/../../../escaped: unexpected context file")]
    [InlineData("other", "other: unexpected context file")]
    public async Task Archive_with_other_files_is_rejected(string name, string message)
    {
        foreach (var isZip in new[] { false, true })
        {
            WriteArchive(isZip, (name, "text"));
            var run = await RunAsync("import", "new", Archive);
            Assert.Equal((1, message + "\n"), (run.Status, run.Error));
        }

        Assert.False(Directory.Exists(Path.Combine(_folder.FullName, "contexts")));
    }

    [Fact]
    public async Task Small_zip_with_too_much_content_is_refused_with_the_limit()
    {
        WriteArchive(isZip: true, ("meta.json", new string(' ', 11 << 20)));
        Assert.EndsWith("it has more than 10 MiB\n", (await RunAsync("import", "new", Archive)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Existing_contexts_and_files_are_not_replaced()
    {
        await OkAsync("create", "one", "--docker", "host=unix:///one.sock");
        await OkAsync("export", "one", Archive);
        Assert.Equal(1, (await RunAsync("export", "one", Archive)).Status);
        Assert.Equal("context \"one\" already exists\n", (await RunAsync("import", "one", Archive)).Error);
        Assert.Equal("\"default\" is a reserved context name\n", (await RunAsync("import", "default", Archive)).Error);
    }

    private void WriteArchive(bool isZip, (string Name, string Text) file)
    {
        using var output = File.Create(Archive);
        var content = Encoding.UTF8.GetBytes(file.Text);
        if (isZip)
        {
            using var zip = new ZipArchive(output, ZipArchiveMode.Create);
            using var entry = zip.CreateEntry(file.Name).Open();
            entry.Write(content);
            return;
        }

        using var tar = new TarWriter(output);
        tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, file.Name) { DataStream = new MemoryStream(content) });
    }

    private async Task<ClientRun> OkAsync(params string[] words)
    {
        var run = await RunAsync(words);
        Assert.True(run.Status == 0, run.ToString());
        return run;
    }

    private Task<ClientRun> RunAsync(params string[] words) =>
        ClientRun.OfAsync("docker", ["--config", _folder.FullName, "context", .. words]);
}
