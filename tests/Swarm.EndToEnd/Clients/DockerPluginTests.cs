namespace Swarm.EndToEnd.Clients;

/// <summary>Runs `docker build` with buildx, and `docker compose`.</summary>
public sealed class DockerPluginTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;

    private string Context => Path.Combine(_environment.Folder, "context");

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _daemon = await DaemonProcess.RunAsync(_environment, "p");
        await _daemon.DockerOkAsync("import", _environment.Image, "box");
        Directory.CreateDirectory(Context);
        if (DockerPlugins.Folder is { } plugins)
        {
            var folder = Directory.CreateDirectory(Path.Combine(_environment.Folder, "config", "cli-plugins"));
            foreach (var plugin in Directory.EnumerateFiles(plugins, "docker-*"))
            {
                File.CreateSymbolicLink(Path.Combine(folder.FullName, Path.GetFileName(plugin)), plugin);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _daemon.DisposeAsync();
        await _environment.InsideAsync("rm", "-rf", Context); // .NET cannot delete names that are not UTF-8
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Buildx_build_uses_the_client_s_context_secrets_and_caches()
    {
        Write(
            "Dockerfile",
            """
            # syntax=docker/dockerfile:1
            FROM box AS unused
            RUN exit 1
            FROM box AS made
            COPY . /in
            RUN --mount=type=secret,id=token --mount=type=cache,target=/kept \
                echo run >>/kept/runs && busybox wc -l </kept/runs >/runs && busybox wc -c </run/secrets/token >/length && busybox ls /in >/names
            FROM box
            COPY --from=made /runs /length /names /
            CMD ["cat", "/runs", "/length", "/names"]
            """
        );
        Write(".dockerignore", "secret\n.dockerignore\n");
        Write("secret", "hush");
        string[] build = ["build", "--progress=plain", "--tag", "made:1", "--secret", $"id=token,src={Context}/secret", Context];
        Assert.DoesNotContain("CACHED", (await OkAsync(build)).Error, StringComparison.Ordinal);
        Assert.Equal("1\n4\nDockerfile", await _daemon.DockerOkAsync("run", "--rm", "made:1"));
        Assert.Equal(3, (await OkAsync(build)).Error.Split("CACHED").Length - 1);
        Write("new", "");
        await OkAsync(build);
        Assert.StartsWith("2\n", await _daemon.DockerOkAsync("run", "--rm", "made:1"), StringComparison.Ordinal);
        Assert.Contains("exec.cachemount", (await OkAsync("buildx", "du", "--verbose")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Buildx_sends_exceptions_below_ignored_folders_and_does_not_list_the_rest()
    {
        // The client cannot tell of a name that is not UTF-8: the build fails if it lists the ignored folder.
        var made = await _environment.InsideAsync(
            "sh",
            "-ec",
            $"cd {Context}; mkdir -m 750 src; mkdir -p src/app/deep other ignored; touch \"ignored/$(printf '\\377')\""
        );
        Assert.True(made.ExitCode == 0, made.Error);
        Write("Dockerfile", "FROM box\nCOPY . /all/\nCOPY src/app/deep/main /\nCOPY --from=other . /other/\n");
        Write(".dockerignore", "*\n!src/app/deep\n");
        Write("src/app/deep/main", "x");
        Write("src/secret", "x");
        Write("other/.dockerignore", "secret\n");
        Write("other/secret", "x");
        Write("other/shown", "x");
        await OkAsync("build", "--tag", "made", "--build-context", $"other={Context}/other", Context);
        Assert.Equal(
            "/all/src\n/all/src/app\n/all/src/app/deep\n/all/src/app/deep/main\n/main\n/other/.dockerignore\n/other/shown\n750",
            await _daemon.DockerOkAsync(
                "run",
                "--rm",
                "made",
                "sh",
                "-c",
                "busybox find /all/* /main /other/* /other/.dockerignore | busybox sort; busybox stat -c %a /all/src"
            )
        );
    }

    [Fact]
    public async Task Buildx_builds_from_remote_repositories_and_Dockerfiles()
    {
        Write("Dockerfile", "FROM box\nCOPY text /\nCMD [\"cat\", \"/text\"]\n");
        Write("text", "of a repository");
        Write("docker-bake.hcl", "target \"default\" { tags = [\"baked\"] }\n");
        var commit = await _environment.InsideAsync(
            "sh",
            "-ec",
            $"""
            cd {Context}; git init -q -b main; git add .; git -c user.name=a -c user.email=a@a commit -qm one
            git clone -q --bare . {_environment.Folder}/a.git; git -C {_environment.Folder}/a.git update-server-info
            """
        );
        Assert.True(commit.ExitCode == 0, commit.Error);
        await _daemon.DockerOkAsync(
            "run",
            "--detach",
            "--name",
            "web",
            "--network",
            "host",
            "--volume",
            $"{_environment.Folder}:/web:ro",
            "box",
            "busybox",
            "httpd",
            "-f",
            "-p",
            "127.0.0.1:8000",
            "-h",
            "/web"
        );
        var response = new ShellResult(0, "", "");
        await Waiting.UntilAsync(
            "the web server responds",
            async () =>
                (
                    response = await _daemon.DockerAsync(
                        "exec",
                        "web",
                        "busybox",
                        "wget",
                        "-q",
                        "-O",
                        "/dev/null",
                        "http://127.0.0.1:8000/a.git/HEAD"
                    )
                ).ExitCode == 0
                    ? "yes"
                    : null,
            () => $"{response}\n{_daemon.Log}"
        );
        await OkAsync("build", "--tag", "made", "http://127.0.0.1:8000/a.git#main");
        Assert.Equal("of a repository", await _daemon.DockerOkAsync("run", "--rm", "made"));
        await OkAsync("buildx", "bake", "http://127.0.0.1:8000/a.git");
        Assert.Equal("of a repository", await _daemon.DockerOkAsync("run", "--rm", "baked"));
        Write("text", "of a folder");
        await OkAsync("build", "--tag", "made", "--file", "http://127.0.0.1:8000/context/Dockerfile", Context);
        Assert.Equal("of a folder", await _daemon.DockerOkAsync("run", "--rm", "made"));
        await _daemon.DockerOkAsync("rm", "--force", "web");
    }

    [Fact]
    public async Task Buildx_shows_the_failed_line()
    {
        Write("Dockerfile", "FROM box\nRUN echo why >&2; exit 3\n");
        var failed = await DockerAsync("build", "--progress=plain", Context);
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("Dockerfile:2", failed.Error, StringComparison.Ordinal);
        Assert.Contains("   2 | >>> RUN echo why >&2; exit 3", failed.Error, StringComparison.Ordinal);
        Assert.EndsWith(
            "process \"/bin/sh -c echo why >&2; exit 3\" did not complete successfully: exit code: 3",
            failed.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Buildx_reports_Dockerfile_warnings()
    {
        Write("Dockerfile", "# made is what this makes\nFROM box AS made\nCMD exit 1\n");
        var check = await DockerAsync("build", "--check", Context);
        Assert.Equal(1, check.ExitCode);
        Assert.Contains("JSONArgsRecommended", check.Output, StringComparison.Ordinal);
        Assert.Contains("   3 | >>> CMD exit 1", check.Output, StringComparison.Ordinal);
        Assert.Matches("made \\(default\\) +is what this makes", (await OkAsync("build", "--call=targets", Context)).Output);
        Assert.Matches("TARGET: +made\nDESCRIPTION: is what this makes", (await OkAsync("build", "--call=outline", Context)).Output);
        Assert.Contains("1 warning found", (await OkAsync("build", "--progress=plain", Context)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Buildx_exports_the_files_of_an_image()
    {
        Write("Dockerfile", "FROM scratch\nCOPY --chmod=4750 file /folder/\n");
        Write("file", "text");
        var output = Path.Combine(_environment.Folder, "output");
        await OkAsync("build", "--output", output, Context);
        Assert.Equal("text", File.ReadAllText(Path.Combine(output, "folder", "file")));
        Assert.Equal((UnixFileMode)0b100_111_101_000, File.GetUnixFileMode(Path.Combine(output, "folder", "file")));
    }

    [Fact]
    public async Task Compose_builds_and_runs_a_project()
    {
        Write("Dockerfile", "FROM box\nARG text\nRUN echo $text >/text\n");
        Write(
            "compose.yaml",
            $$"""
            services:
              front:
                build: { context: "{{Context}}", args: { text: built } }
                image: front
                command: ["sh", "-c", "cat /text; exec sleep 1000"]
                depends_on: { back: { condition: service_healthy } }
                stop_signal: KILL
              back:
                image: box
                command: ["sleep", "1000"]
                healthcheck: { test: ["CMD", "cat", "/kept/file"], interval: 100ms }
                volumes: ["kept:/kept"]
                configs: [{ source: file, target: /kept/file }]
                stop_signal: KILL
            configs: { file: { content: text } }
            volumes: { kept: }
            """
        );
        string[] compose = ["compose", "--project-name", "two", "--project-directory", Context];

        // By itself, compose asks buildx for its version, which some builds of it do not know.
        await OkAsync("buildx", "bake", "--file", Path.Combine(Context, "compose.yaml"), "--allow", $"fs.read={Context}");
        await OkAsync([.. compose, "up", "--detach", "--no-build"]);
        var logs = await _daemon.UntilAsync("front has logged", async () =>
            (await OkAsync([.. compose, "logs", "--no-color", "front"])).Output.Trim() is { Length: > 0 } text ? text : null
        );
        Assert.Equal("front-1  | built", logs);
        Assert.Equal("back\nfront", (await OkAsync([.. compose, "ps", "--services", "--status", "running"])).Output);
        await OkAsync([.. compose, "exec", "-T", "front", "ping", "-c1", "-w5", "back"]);
        await OkAsync([.. compose, "down", "--volumes"]);
        Assert.Equal("", await _daemon.DockerOkAsync("ps", "-aq"));
        Assert.Equal("", await _daemon.DockerOkAsync("volume", "ls", "-q"));
    }

    /// <summary>Docker's client did this before it had buildx, and Terraform's provider still does.</summary>
    [Fact]
    public async Task Classic_build_request_can_select_BuildKit()
    {
        Write("Dockerfile", "FROM box\nRUN --mount=type=cache,target=/c echo $(( 6 * 7 ))\n");
        var archive = Path.Combine(_environment.Folder, "context.tar");
        await System.Formats.Tar.TarFile.CreateFromDirectoryAsync(Context, archive, includeBaseDirectory: false);
        using var http = UnixHttp.Open(_daemon.Host);
        await using var body = File.OpenRead(archive);
        using var response = await http.PostAsync("build?version=2&t=posted", new StreamContent(body));
        var lines = (await response.Content.ReadAsStringAsync()).TrimEnd().Split("\r\n");
        Assert.All(lines[..^1], line => Assert.StartsWith("{\"id\":\"moby.buildkit.trace\",\"aux\":\"", line, StringComparison.Ordinal));
        Assert.Contains(lines[..^1], line => Convert.FromBase64String(line.Split('"')[7]).AsSpan().IndexOf("42\n"u8) >= 0);
        Assert.Equal(
            $$$"""{"id":"moby.image.id","aux":{"ID":"{{{await _daemon.DockerOkAsync("inspect", "--format", "{{.Id}}", "posted")}}}"}}""",
            lines[^1]
        );
    }

    private void Write(string name, string content) => File.WriteAllText(Path.Combine(Context, name), content);

    private async Task<ShellResult> OkAsync(params string[] arguments)
    {
        var result = await DockerAsync(arguments);
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)}: {result}\n{_daemon.Log}");
        return result;
    }

    private Task<ShellResult> DockerAsync(params string[] arguments)
    {
        DockerPlugins.Require();
        return Shell.RunAsync(
            "docker",
            arguments,
            ("DOCKER_HOST", _daemon.Host),
            ("DOCKER_CONFIG", Path.Combine(_environment.Folder, "config")),
            ("DOCKER_BUILDKIT", "1")
        );
    }
}

/// <summary>Finds the docker client's plugins.</summary>
internal static class DockerPlugins
{
    /// <summary>Directory of the plugins, or `null` if it is not set.</summary>
    public static string? Folder =>
        Environment.GetEnvironmentVariable("DOCKER_PLUGINS") is { } folder && File.Exists(Path.Combine(folder, "docker-buildx"))
            ? folder
            : null;

    /// <summary>Returns their directory, or skips the test.</summary>
    public static string Require() =>
        Folder ?? throw Testing.Requires.Missing("docker-buildx and docker-compose in DOCKER_PLUGINS: ./test finds or fetches them");
}
