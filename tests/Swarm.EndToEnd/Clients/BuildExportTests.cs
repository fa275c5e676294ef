using System.Text.Json.Nodes;

namespace Swarm.EndToEnd.Clients;

/// <summary>Builds for several platforms on one daemon, and takes the results to a second one, with buildx and `swarm build`.</summary>
public sealed class BuildExportTests(BuildDaemon builder) : IClassFixture<BuildDaemon>, IDisposable
{
    private const string Platforms = "--platform=linux/s390x,linux/ppc64le";

    /// <summary>Two steps in each of two stages, for two platforms.</summary>
    private const int Steps = 8;

    private readonly string _folder = Directory.CreateTempSubdirectory("build-export-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Bake_exports_an_index_and_a_cache_that_an_empty_daemon_uses()
    {
        InstallBuildx();
        WriteDockerfile("baked");
        Write("Top", "FROM base\nENV A=1\n");
        Write(
            "docker-bake.hcl",
            """
            group "default" { targets = ["base", "top"] }
            target "base" {
              platforms = ["linux/s390x", "linux/ppc64le"]
              cache-to = ["type=local,dest=cache,mode=max"]
              output = ["type=local,dest=files"]
            }
            target "top" {
              dockerfile = "Top"
              contexts = { base = "target:base" }
              platforms = ["linux/s390x", "linux/ppc64le"]
              tags = ["top"]
              attest = ["type=provenance,mode=max"]
              output = ["type=oci,dest=top.tar", "type=oci,dest=layout,tar=false"]
            }
            """
        );
        await RunAsync(builder.Daemon, "docker buildx bake --metadata-file metadata");
        Assert.Equal("s390x\n", Read("files/linux_s390x/arch"));
        var top = JsonNode.Parse(Read("metadata"))!["top"]!;
        Assert.NotNull(top["buildx.build.provenance/linux/ppc64le"]);
        Assert.Contains((string)top["containerimage.digest"]!, Read("layout/index.json"), StringComparison.Ordinal);

        await using var second = await EmptyDaemonAsync("e1");
        var cached = await RunAsync(second, $"docker build {Platforms} --cache-from type=local,src=cache -o - . | tar xO linux_s390x/once");
        Assert.Equal(Steps, cached.Error.Split("CACHED").Length - 1);
        Assert.Equal(Read("files/linux_ppc64le/once").TrimEnd(), cached.Output);
        var loaded = await RunAsync(second, "docker load --platform linux/s390x -i top.tar && docker inspect -f {{.Architecture}} top");
        Assert.Equal("Loaded image: top:latest\ns390x", loaded.Output);

        var logs = await RunAsync(second, "docker buildx history logs");
        Assert.Contains("[linux/s390x made 3/3] RUN --network=none echo $TARGETARCH", logs.Error, StringComparison.Ordinal);
        var history = await RunAsync(second, "docker buildx history inspect && docker buildx history rm --all && docker buildx history ls");
        Assert.Contains("pkg:docker/box@latest", history.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Completed", history.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Own_client_exports_a_cache_that_an_empty_daemon_uses()
    {
        WriteDockerfile("own");
        const string cache = "--cache-from type=local,src=cache --cache-to type=local,dest=cache,mode=max";
        var first = await RunAsync(builder.Daemon, $"$0 build {Platforms} {cache} -o first .");
        Assert.StartsWith("WARNING: the cache cache is skipped", first.Error, StringComparison.Ordinal);

        await using var second = await EmptyDaemonAsync("e2");
        var cached = await RunAsync(second, $"$0 build {Platforms} {cache} --provenance=true -o second .");
        Assert.Equal(Steps, cached.Error.Split("CACHED").Length - 1);
        Assert.Equal(Read("first/linux_s390x/once"), Read("second/linux_ppc64le/once"));
        Assert.Equal("ppc64le\n", Read("second/linux_ppc64le/arch"));
        Assert.Equal("arch", (string?)JsonNode.Parse(Read("second/linux_s390x/provenance.linux_s390x.json"))!["subject"]![0]!["name"]);
    }

    [Fact]
    public async Task Hard_links_stay_links_in_an_exported_folder()
    {
        InstallBuildx();
        Write("Dockerfile", "FROM --platform=$BUILDPLATFORM box\nCOPY linked /linked\nRUN --network=none ln /linked/b /linked/c\n");
        await RunAsync(builder.Daemon, "mkdir linked && echo content >linked/a && ln linked/a linked/b");

        // The second export replaces the files of the first.
        const string export = $"docker buildx build {Platforms} -o files .";
        var links = await RunAsync(builder.Daemon, $"{export} && {export} && cd files/linux_s390x/linked && cat c && stat -c %h c");
        Assert.Equal("content\n2", links.Output);
        var own = await RunAsync(builder.Daemon, "rm config/cli-plugins/* && $0 build --no-cache -o - . | tar xO linked/a linked/b");
        Assert.Equal("content\ncontent", own.Output);
    }

    /// <summary>The folder "large" has a file that a transfer would report.</summary>
    [Fact]
    public async Task Clients_send_only_the_used_paths_and_the_targets_of_their_links()
    {
        Write(".dockerignore", "*.log\nconf/private.txt\n");
        Write("Dockerfile", "FROM scratch\nCOPY conf/*.txt link/file /\nCOPY --from=named used /\n");
        await RunAsync(
            builder.Daemon,
            "mkdir conf large real && head -c 5000000 /dev/zero >large/file && echo 1 >conf/a.txt && echo 2 >large/target "
                + "&& echo 3 >real/file && echo 4 >large/used && touch conf/private.txt "
                + "&& ln -s ../large/target conf/b.txt && ln -s real link"
        );
        await BuildAsync("$0");
        InstallBuildx();
        await BuildAsync("docker buildx");

        async Task BuildAsync(string client)
        {
            var built = await RunAsync(builder.Daemon, $"{client} build --build-context named=large -o - . | tar xO");
            Assert.Equal("1\n2\n3\n4", built.Output);
            Assert.Contains("transferring context: ", built.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("MB", built.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Source_date_makes_builds_of_both_clients_reproducible()
    {
        Write("Dockerfile", "FROM box AS made\nWORKDIR /out\nRUN --network=none echo x >file\nFROM scratch\nCOPY --from=made /out /out\n");
        const string image = "build -q --no-cache --target made -o type=image,name=dated,rewrite-timestamp=true .",
            date = "export SOURCE_DATE_EPOCH=1000000000 TZ=UTC";
        var own = await RunAsync(builder.Daemon, $"{date} && $0 {image}");
        InstallBuildx();
        var other = await RunAsync(builder.Daemon, $"{date} && docker buildx {image}");
        Assert.Equal(own.Output, other.Output);
        Assert.Equal(
            $"{own.Output} 2001-09-09T01:46:40Z",
            await builder.Daemon.DockerOkAsync("inspect", "-f", "{{.Id}} {{.Created}}", "dated")
        );

        var files = await RunAsync(
            builder.Daemon,
            $"{date} && docker buildx build -o files -o type=tar,dest=a.tar . && tar xf a.tar && stat -c %Y files/out/file out/file out"
        );
        Assert.Equal("1000000000\n1000000000\n1000000000", files.Output);
    }

    /// <summary>A build that ignored the policy would use the image that it denies.</summary>
    [Fact]
    public async Task Build_with_a_source_policy_is_refused()
    {
        InstallBuildx();
        Write("Dockerfile", "FROM box\n");
        Write("policy.json", """{ "rules": [{ "action": "DENY", "selector": { "identifier": "docker-image://*" } }] }""");
        var refused = await RunAsync(builder.Daemon, "! EXPERIMENTAL_BUILDKIT_SOURCE_POLICY=policy.json docker buildx build .");
        Assert.Contains("source policies are not supported", refused.Error, StringComparison.Ordinal);
    }

    private void InstallBuildx()
    {
        var plugins = Directory.CreateDirectory(Path.Combine(_folder, "config", "cli-plugins")).FullName;
        File.CreateSymbolicLink(Path.Combine(plugins, "docker-buildx"), Path.Combine(DockerPlugins.Require(), "docker-buildx"));
    }

    /// <summary>Writes a Dockerfile whose first step gives another file each time that it runs.</summary>
    /// <param name="name">Keeps the tests from sharing steps.</param>
    private void WriteDockerfile(string name) =>
        Write(
            "Dockerfile",
            $"""
            FROM --platform=$BUILDPLATFORM box AS made
            RUN --network=none cat /proc/sys/kernel/random/uuid >/once # {name}
            ARG TARGETARCH
            RUN --network=none echo $TARGETARCH >/arch
            FROM scratch
            COPY --from=made /once /
            COPY --from=made /arch /
            """
        );

    /// <summary>Starts a daemon that has only the base image.</summary>
    private async Task<DaemonProcess> EmptyDaemonAsync(string name)
    {
        var daemon = await DaemonProcess.RunAsync(builder.Environment, name, "--bridge=none", "--iptables=false");
        try
        {
            await RunAsync(daemon, $"docker -H {builder.Daemon.Host} save box | docker load");
            return daemon;
        }
        catch
        {
            await daemon.DisposeAsync();
            throw;
        }
    }

    private void Write(string name, string content) => File.WriteAllText(Path.Combine(_folder, name), content);

    private string Read(string name) => File.ReadAllText(Path.Combine(_folder, name));

    /// <summary>Runs a command line in the context. $0 is our program.</summary>
    private async Task<ShellResult> RunAsync(DaemonProcess daemon, string command)
    {
        var result = await Shell.RunAsync(
            "sh",
            ["-c", $"cd {_folder} && {command}", LabFixture.Binary],
            ("DOCKER_HOST", daemon.Host),
            ("DOCKER_CONFIG", Path.Combine(_folder, "config")),
            ("DOCKER_BUILDKIT", "1"),
            ("BUILDKIT_PROGRESS", "plain")
        );
        Assert.True(result.ExitCode == 0, $"{command}: {result}\n{daemon.Log}");
        return result;
    }
}
