using System.Formats.Tar;
using System.Text.Json;

namespace Swarm.EndToEnd.Clients;

/// <summary>Runs `swarm build`, which speaks BuildKit's protocol itself.</summary>
public sealed class BuildClientTests(BuildDaemon builder) : IClassFixture<BuildDaemon>, IDisposable
{
    private readonly DaemonProcess _daemon = builder.Daemon;
    private readonly string _folder = Directory.CreateTempSubdirectory("build-client-").FullName;

    private string Context => Directory.CreateDirectory(Path.Combine(_folder, "context")).FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Steps_get_files_secrets_arguments_and_named_contexts()
    {
        Write(
            "Dockerfile",
            """
            FROM box
            ARG who
            COPY . /in
            COPY --from=other . /other
            RUN --mount=type=secret,id=file --mount=type=secret,id=variable,env=TOKEN \
                busybox wc -c </run/secrets/file >/result; echo "${#TOKEN} $who" >>/result; busybox find /in /other -type f | busybox sort >>/result
            CMD ["cat", "/result"]
            """
        );
        Write(".dockerignore", "*\n!src/app/kept\n");
        Write("src/app/kept", "x");
        Write("src/app/ignored", "x");
        Write("secret", "hush");
        var other = Directory.CreateDirectory(Path.Combine(_folder, "other")).FullName;
        File.WriteAllText(Path.Combine(other, "named"), "x");
        string[] build =
        [
            "--progress=plain",
            "--tag=made",
            $"--secret=id=file,src={Context}/secret",
            "--secret=id=variable,env=TOKEN_OF_TEST",
            "--build-arg=who=me",
            $"--build-context=other={other}",
            Context,
        ];
        var first = await OkAsync(build);
        Assert.Equal("", first.Output);
        Assert.Matches("#\\d+ \\[4/4\\] RUN .*\n#\\d+ DONE \\d+\\.\\ds", first.Error);
        Assert.Equal("4\n7 me\n/in/src/app/kept\n/other/named", await _daemon.DockerOkAsync("run", "--rm", "made"));
        Assert.Equal(3, (await OkAsync(build)).Error.Split("CACHED").Length - 1);
    }

    [Fact]
    public async Task Script_runs_for_any_user_and_its_outputs_keep_their_special_bits()
    {
        Write(
            "Dockerfile",
            """
            FROM box AS made
            # WHO is the user
            ARG WHO=7
            USER $WHO
            WORKDIR /out
            RUN --mount=type=secret,id=key <<EOF
            #!/bin/sh
            busybox id -u >su && busybox chmod 4755 su && busybox mkdir -m 1777 tmp
            EOF
            FROM scratch
            COPY --from=made /out /
            """
        );
        var output = Path.Combine(_folder, "output");
        await OkAsync("--output", output, Context);
        Assert.Equal("7\n4755\n1777", (await ShellAsync($"cd {output}; cat su; stat -c %a su tmp")).Output.Trim());
        Assert.Equal(
            "BUILD ARG   VALUE   DESCRIPTION\nWHO         7       is the user\n\nSECRET   REQUIRED\nkey",
            (await OkAsync("--call=outline", Context)).Output.Trim()
        );
    }

    /// <summary>The classic builder loses the first file, and its user cannot create the second.</summary>
    [Fact]
    public async Task Steps_can_write_below_volumes_and_into_a_user_s_working_directory()
    {
        Write("Dockerfile", "FROM box\nWORKDIR /data\nVOLUME /data\nRUN echo one >file\nUSER 7\nWORKDIR /work\nRUN echo two >file\n");
        await OkAsync("--tag", "made", Context);
        Assert.Equal("one\ntwo", await _daemon.DockerOkAsync("run", "--rm", "made", "cat", "/data/file", "/work/file"));
    }

    [Theory]
    [InlineData("printf 'FROM box\\nCOPY file /\\n' | $0 build -q -t made -f - .", "a Dockerfile from the standard input")]
    [InlineData("tar c . | $0 build -q -t made -f sub/Other -", "an archive from the standard input")]
    [InlineData("tar cz . | $0 build -q -t made -f sub/Other -", "a compressed archive")]
    [InlineData("printf 'FROM box\\nRUN echo text >/file\\n' | $0 build -q -t made -", "a Dockerfile without a context")]
    [InlineData("mv sub/Other ../Outside; $0 build -q -t made -f ../Outside .", "a Dockerfile outside the context")]
    [InlineData("$0 build -q -t made -f sub/Other .", "a Dockerfile in a folder of the context")]
    [InlineData("printf 'FROM box\\nCOPY file /\\n' | DOCKER_BUILDKIT=0 $0 build -q -t made -f - .", "the standard input, classic")]
    [InlineData("tar c . | DOCKER_BUILDKIT=0 $0 build -q -t made -f sub/Other -", "an archive, classic")]
    [InlineData("printf 'FROM box\\nRUN echo text >/file\\n' | DOCKER_BUILDKIT=0 $0 build -q -t made -", "no context, classic")]
    [InlineData("mv sub/Other ../Outside; DOCKER_BUILDKIT=0 $0 build -q -t made -f ../Outside .", "outside the context, classic")]
    [InlineData("printf '*\\n!file' >.dockerignore; DOCKER_BUILDKIT=0 $0 build -q -t made -f sub/Other .", "an ignored folder, classic")]
    public async Task Dockerfile_and_context_come_from(string command, string what)
    {
        Write("file", "text");
        Write("sub/Other", "FROM box\nCOPY file /\n");
        var built = await ShellAsync(command);
        Assert.True(built.ExitCode == 0, $"{what}: {built}");
        Assert.Equal(await _daemon.DockerOkAsync("inspect", "--format", "{{.Id}}", "made"), built.Output);
        Assert.Equal("text", await _daemon.DockerOkAsync("run", "--rm", "made", "cat", "/file"));
    }

    [Fact]
    public async Task Classic_build_first_shows_the_size_of_the_context()
    {
        Write("Dockerfile", "FROM box\n");
        var built = await ShellAsync("DOCKER_BUILDKIT=0 $0 build .");
        Assert.Matches("^Sending build context to Docker daemon +[\\d.]+kB\\s+Step 1/1 : FROM box\\s", built.Output);
    }

    [Fact]
    public async Task Files_and_images_can_be_exported()
    {
        Write("Dockerfile", "FROM scratch\nCOPY --chmod=750 file /folder/\n");
        Write("file", "text");
        var output = Path.Combine(_folder, "output");
        await OkAsync("--output", output, Context);
        Assert.Equal("text", File.ReadAllText(Path.Combine(output, "folder", "file")));
        Assert.Equal((UnixFileMode)0b111_101_000, File.GetUnixFileMode(Path.Combine(output, "folder", "file")));

        var piped = await ShellAsync("$0 build -o - . | tar x -O folder/file");
        Assert.Equal("text", piped.Output);

        var archive = Path.Combine(_folder, "image.oci");
        await OkAsync("--output", $"type=oci,dest={archive}", "--tag", "exported", Context);
        await using var file = File.OpenRead(archive);
        await using var tar = new TarReader(file);
        var names = new List<string>();
        while (await tar.GetNextEntryAsync() is { } entry)
        {
            names.Add(entry.Name);
        }

        Assert.Contains("oci-layout", names);
    }

    [Fact]
    public async Task Failed_step_is_explained_once()
    {
        Write("Dockerfile", "FROM box\nRUN echo why >&2; exit 3\n");
        var failed = await BuildAsync("--progress=plain", Context);
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("   2 | >>> RUN echo why >&2; exit 3", failed.Error, StringComparison.Ordinal);
        Assert.EndsWith(
            "\nERROR: failed to build: failed to solve: process \"/bin/sh -c echo why >&2; exit 3\" did not complete "
                + "successfully: exit code: 3",
            failed.Error,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(1_000, "1002 | >>> RUN exit 3")]
    [InlineData(10_000, "exit code: 3")]
    public async Task Error_of_a_large_Dockerfile_reaches_the_client(int comments, string expected)
    {
        Write("Dockerfile", $"FROM box\n{string.Concat(Enumerable.Repeat($"# {new string('x', 100)}\n", comments))}RUN exit 3\n");
        Assert.Contains(expected, (await BuildAsync("--progress=plain", Context)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dockerfile_can_be_checked_without_a_build()
    {
        Write("Dockerfile", "# made is what this makes\nFROM box AS made\nRUN exit 1\nCMD exit 1\n");
        var check = await BuildAsync("--check", Context);
        Assert.Equal(1, check.ExitCode);
        Assert.StartsWith(
            "Check complete, 1 warning has been found!\n\nWARNING: JSONArgsRecommended - ",
            check.Output,
            StringComparison.Ordinal
        );
        Assert.Contains("   4 | >>> CMD exit 1", check.Output, StringComparison.Ordinal);
        Assert.Matches("made \\(default\\) +is what this makes", (await OkAsync("--call=targets", Context)).Output);
    }

    [Fact]
    public async Task Result_and_progress_can_be_read_by_programs()
    {
        Write("Dockerfile", "FROM box\nRUN echo text\n");
        var (id, metadata) = (Path.Combine(_folder, "id"), Path.Combine(_folder, "metadata"));
        var built = await OkAsync("--progress=rawjson", "--iidfile", id, "--metadata-file", metadata, "--tag", "made", Context);
        Assert.Equal(await _daemon.DockerOkAsync("inspect", "--format", "{{.Id}}", "made"), File.ReadAllText(id));
        using var result = JsonDocument.Parse(File.ReadAllBytes(metadata));
        Assert.Equal(File.ReadAllText(id), result.RootElement.GetProperty("containerimage.config.digest").GetString());
        var updates = built.Error.Split('\n').Select(line => JsonElement.Parse(line)).ToList();
        var logs = updates
            .Where(update => update.TryGetProperty("logs", out _))
            .SelectMany(update => update.GetProperty("logs").EnumerateArray());
        Assert.Equal("text\n"u8.ToArray(), logs.SelectMany(log => log.GetProperty("data").GetBytesFromBase64()));
    }

    [Fact]
    public async Task Build_pushes_to_a_private_registry_and_pulls_from_it()
    {
        const string image = "127.0.0.1:5000/private:1";
        var registry = await builder.Environment.InsideAsync(
            "sh",
            "-c",
            $"docker-registry serve {WriteRegistry()} >/dev/null 2>&1 & echo $!"
        );
        try
        {
            await Waiting.UntilAsync(
                "the registry accepts the login",
                async () =>
                    (await ShellAsync($"echo {BuildDaemon.Password} | $0 login -u anna --password-stdin 127.0.0.1:5000")).ExitCode == 0
                        ? "yes"
                        : null,
                () => _daemon.Log
            );
            Write("Dockerfile", "FROM box\nRUN echo private >/text\n");
            await OkAsync("--tag", image, "--push", Context);
            await _daemon.DockerOkAsync("rmi", image);
            Write("Dockerfile", $"FROM {image}\nRUN cat /text\n");
            Assert.Matches("#\\d+ [\\d.]+ private\n", (await OkAsync("--progress=plain", Context)).Error);
            await _daemon.DockerOkAsync("rmi", "--force", image);
            Assert.Contains("\nprivate\n", (await ShellAsync("DOCKER_BUILDKIT=0 $0 build --no-cache .")).Output, StringComparison.Ordinal);
        }
        finally
        {
            await Shell.RunAsync("kill", [registry.Output]);
        }
    }

    [Fact]
    public async Task Steps_use_the_keys_of_an_SSH_agent()
    {
        Testing.Requires.Programs("ssh-agent", "ssh-add", "ssh-keygen");
        var prepared = await ShellAsync(
            "ssh-keygen -q -t ed25519 -N '' -C key-of-test -f key && mkdir tools && tool=$(command -v ssh-add) && "
                + "cp --parents -L $tool $(ldd $tool | grep -o '/[^ ]*') tools"
        );
        Assert.True(prepared.ExitCode == 0, prepared.Error);
        Write("Dockerfile", "FROM box\nCOPY tools /\nRUN --mount=type=ssh ssh-add -l >/keys\n");
        foreach (
            var command in new[]
            {
                "$0 build -q -t made --ssh default=key .",
                "ssh-agent sh -c 'ssh-add -q key; \"$0\" build -q --no-cache -t made --ssh default .' $0",
            }
        )
        {
            var built = await ShellAsync(command);
            Assert.True(built.ExitCode == 0, built.ToString());
            Assert.Contains("key-of-test", await _daemon.DockerOkAsync("run", "--rm", "made", "cat", "/keys"), StringComparison.Ordinal);
        }
    }

    /// <summary>Writes the configuration of a registry that needs a login, and returns its path.</summary>
    private string WriteRegistry()
    {
        var (configuration, passwords) = (Path.Combine(_folder, "registry.yml"), Path.Combine(_folder, "passwords"));
        File.WriteAllText(passwords, BuildDaemon.PasswordLine);
        File.WriteAllText(
            configuration,
            $$"""
            version: 0.1
            storage: { filesystem: { rootdirectory: "{{_folder}}/registry" } }
            http: { addr: "127.0.0.1:5000" }
            auth: { htpasswd: { realm: test, path: "{{passwords}}" } }
            """
        );
        return configuration;
    }

    private void Write(string name, string content)
    {
        var path = Path.Combine(Context, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
    }

    private async Task<ShellResult> OkAsync(params string[] arguments)
    {
        var result = await BuildAsync(arguments);
        Assert.True(result.ExitCode == 0, $"build {string.Join(' ', arguments)}: {result}\n{_daemon.Log}");
        return result;
    }

    private Task<ShellResult> BuildAsync(params string[] arguments) =>
        Shell.RunAsync(LabFixture.Binary, ["build", .. arguments], Variables);

    /// <summary>Runs a command line in the context. $0 is our program.</summary>
    private Task<ShellResult> ShellAsync(string command) =>
        Shell.RunAsync("sh", ["-c", $"cd {Context} && {command}", LabFixture.Binary], Variables);

    /// <summary>The configuration's folder has no plugins.</summary>
    private (string, string)[] Variables =>
        [
            ("DOCKER_HOST", _daemon.Host),
            ("DOCKER_CONFIG", Path.Combine(_folder, "config")),
            ("DOCKER_BUILDKIT", "1"),
            ("TOKEN_OF_TEST", "1234567"),
        ];
}

/// <summary>A daemon with the image "box", for all tests of a class.</summary>
public sealed class BuildDaemon : SharedFixture
{
    public const string Password = "secret-word";

    /// <summary>The user anna with the bcrypt hash of <see cref="Password"/>, as created by htpasswd -B.</summary>
    public const string PasswordLine = "anna:$2y$05$abcdefghijklmnopqrstuuUOabO4v2PoT/v47Y.znQK.9MsMDnesq\n";

    internal DaemonEnvironment Environment { get; private set; } = null!;

    internal DaemonProcess Daemon { get; private set; } = null!;

    protected override async ValueTask StartAsync()
    {
        Environment = await DaemonEnvironment.OpenAsync();
        Daemon = await DaemonProcess.RunAsync(Environment, "b");
        await Daemon.DockerOkAsync("import", Environment.Image, "box");
    }

    public override async ValueTask DisposeAsync()
    {
        if (!IsUsed)
        {
            return;
        }

        await Daemon.DisposeAsync();
        await Environment.DisposeAsync();
    }
}
