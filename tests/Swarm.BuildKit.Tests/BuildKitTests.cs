using System.Net.Sockets;
using System.Text;
using Swarm.Builder;
using Swarm.Builder.Mounts;
using Swarm.Builder.Tests;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Tests;

/// <summary>Builds by BuildKit clients, and Dockerfile features that came with BuildKit.</summary>
public sealed class BuildKitTests
{
    private readonly FakeSession _session = new();

    private BuildOptions Options => new() { Session = _session };

    [Fact]
    public async Task Unneeded_stages_are_not_built()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            """
            FROM busybox AS unused
            RUN exit 1
            FROM busybox AS files
            RUN echo f > /f
            FROM busybox AS bound
            RUN echo b > /b
            FROM busybox
            COPY --link --from=files /f /f
            RUN --mount=type=bind,from=bound,target=/bound cat /f /bound/b > /all
            """,
            Options
        );
        Assert.Equal("f b", fixture.Run(image, "cat /all | xargs"));
        Assert.DoesNotContain(_session.Steps, step => step.Contains("unused"));
        Assert.Contains("[stage-3 2/3] COPY --link --from=files /f /f", _session.Steps);
    }

    [Fact]
    public async Task Only_copy_with_link_follows_existing_directory_links()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("root/lib2/new", "x");
        var error = await fixture.GetErrorAsync($"FROM busybox\n{CopyTests.LinkedFolder}COPY root/ /\n", Options);
        Assert.Equal("cannot copy to non-directory: /lib2", error.Message);
        var image = await fixture.BuildAsync($"FROM busybox\n{CopyTests.LinkedFolder}COPY --link root/ /\n", Options);
        Assert.Equal("usr/lib2 new old", fixture.Run(image, "echo $(readlink /lib2) $(ls /usr/lib2)"));
    }

    [Fact]
    public async Task Platform_arguments_are_predefined()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM --platform=$BUILDPLATFORM busybox\nRUN echo \"none:$TARGETOS\" > /a\nARG TARGETOS TARGETARCH\n"
                + "RUN echo $TARGETOS/$TARGETARCH >> /a\n",
            Options
        );
        Assert.Equal($"none: linux/{image.Architecture}", fixture.Run(image, "cat /a | xargs"));
    }

    [Fact]
    public async Task Cache_mount_persists_between_builds_and_leaves_nothing_in_the_image()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string count =
            "RUN --mount=type=cache,target=/root/.cache/go echo x >> /root/.cache/go/log; wc -l < /root/.cache/go/log > /lines\n";
        await fixture.BuildAsync($"FROM busybox\n{count}", Options);
        var image = await fixture.BuildAsync($"FROM busybox\nENV A=1\n{count}", Options);
        Assert.Equal("2 none", fixture.Run(image, "echo $(cat /lines) $(ls -d /root/.cache 2>/dev/null || echo none)"));
        Assert.Equal("/root/.cache/go", Assert.Single(fixture.Builder().Caches.List()).Id);

        // A build without the cache starts with an empty directory, which its own steps share.
        var again = await fixture.BuildAsync($"FROM busybox\n{count}{count}{count}{count}", Options with { NoCache = true });
        Assert.Equal("4", fixture.Run(again, "cat /lines"));
    }

    [Fact]
    public async Task Changed_bind_mount_invalidates_the_cache()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nRUN --mount=target=/src cat /src/f > /f; (touch /src/x) 2>/dev/null || echo kept >> /f\n";
        var first = await fixture.File("f", "one\n").BuildAsync(dockerfile, Options);
        Assert.Equal("one kept", fixture.Run(first, "cat /f | xargs"));
        Assert.Equal(first.Id, (await fixture.BuildAsync(dockerfile, Options)).Id);
        fixture.Reset();
        var second = await fixture.File("f", "two\n").BuildAsync(dockerfile, Options);
        Assert.Equal("two kept", fixture.Run(second, "cat /f | xargs"));
    }

    [Fact]
    public async Task Context_is_fetched_only_when_a_step_needs_it()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var options = Options with
        {
            ContextFiles = new NamedContext(
                Local: new LocalSource("", (_, _) => throw new InvalidOperationException("this context is not used"))
            ),
        };
        await fixture.BuildAsync("FROM scratch\nCOPY <<E /f\ntext\nE\nADD http://files/f /g\n", options);
        options = options with { ContextFiles = new FakeFolder().With("f", "late").AsContext() };
        Assert.Equal("late", fixture.Run(await fixture.BuildAsync("FROM busybox\nCOPY f* none* /d/\n", options), "cat /d/f"));
    }

    [Theory]
    [InlineData("FROM busybox\nENV", "dockerfile parse error on line 2: ENV requires at least one argument")]
    [InlineData("FROM busybox\nCOPY none /", "\"/none\": not found")]
    [InlineData(
        "FROM busybox\nCOPY --from=later f /\nFROM busybox AS later\nCOPY --from=0 / /",
        "cannot copy from stage \"later\", it needs to be defined before current stage \"\""
    )]
    public async Task Errors_match_those_of_BuildKit(string dockerfile, string message)
    {
        using var fixture = await BuildFixture.OpenAsync();
        Assert.Equal(message, (await fixture.GetErrorAsync(dockerfile, Options)).Message);
    }

    [Fact]
    public async Task Mount_without_target_is_in_the_working_directory()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture
            .File("d/f", "bound")
            .BuildAsync("FROM busybox\nWORKDIR /w\nRUN --mount=source=d,rw cat /w/f > /said\n", Options);
        Assert.Equal("bound", fixture.Run(image, "cat /said"));
    }

    [Fact]
    public async Task Writes_to_a_bind_mount_are_discarded()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture
            .File("d/f", "f")
            .BuildAsync(
                """
                FROM busybox
                RUN --mount=source=d,target=/src,rw touch /src/new; ls /src > /first
                RUN --mount=source=d,target=/src ls /src > /second
                """,
                Options
            );
        Assert.Equal("f new f", fixture.Run(image, "cat /first /second | xargs"));
    }

    [Fact]
    public async Task Bind_mount_does_not_follow_links_out_of_the_context()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Link("evil", "/usr/bin").BuildAsync("FROM busybox\nRUN --mount=source=evil,target=/host ls /host\n", Options)
        );
        Assert.Equal("\"/evil\": not found", error.Message);
    }

    [Fact]
    public async Task Secret_is_visible_only_to_its_step()
    {
        using var fixture = await BuildFixture.OpenAsync();
        _session.Secrets["token"] = "hush";
        var image = await fixture.BuildAsync(
            """
            FROM busybox
            RUN --mount=type=secret,id=token,required=true sha256sum < /run/secrets/token > /sum
            RUN --mount=type=secret,id=token,env=TOKEN echo ${#TOKEN} $(ls /run/secrets 2>/dev/null) > /length
            RUN --mount=type=secret,id=other ls /run/secrets 2>/dev/null || echo none > /other
            """,
            Options
        );
        Assert.Equal("4 none none", fixture.Run(image, "echo $(cat /length /other) $(ls -d /run 2>/dev/null || echo none)"));
        Assert.DoesNotContain(fixture.Images.Images.State.Images.Values, made =>
            made.Document.History?.Any(line => line.CreatedBy?.Contains("hush") == true) == true
        );
        var error = await fixture.GetErrorAsync("FROM busybox\nRUN --mount=type=secret,id=other,required true\n", Options);
        Assert.Equal("secret other: not found", error.Message);
    }

    [Fact]
    public async Task Ssh_mount_provides_an_agent_socket()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM busybox\nRUN --mount=type=ssh,mode=0666 stat -c %a:%F $SSH_AUTH_SOCK > /said\n",
            Options
        );
        Assert.Equal("666:socket none", fixture.Run(image, "echo $(cat /said) $(ls -d /run 2>/dev/null || echo none)"));
    }

    [Fact]
    public async Task Optional_secrets_and_agents_are_missing_without_a_BuildKit_client()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM busybox\nRUN --mount=type=ssh --mount=type=secret,id=a --mount=type=cache,target=/c echo "
                + "${SSH_AUTH_SOCK:-none} $(ls /run/secrets 2>/dev/null) > /said\n"
        );
        Assert.Equal("none", fixture.Run(image, "cat /said"));
        Assert.Equal(
            "no SSH key \"other\" forwarded from the client",
            (await fixture.GetErrorAsync("FROM busybox\nRUN --mount=type=ssh,id=other,required true\n", Options)).Message
        );
        Assert.Equal(
            "secret a: not found",
            (await fixture.GetErrorAsync("FROM busybox\nRUN --mount=type=secret,id=a,required true\n")).Message
        );
    }

    [Fact]
    public async Task Agent_socket_forwards_each_connection()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var agent = new AgentSocket(fixture.Images.Folder["agent"], (0, 0), 0b110_000_000, (stream, stepEnded) =>
            _session.ForwardAgentAsync("work", stream, stepEnded)
        );
        for (var i = 0; i < 2; i++)
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(agent.Path));
            await using var connection = new NetworkStream(socket);
            Assert.Equal("agent work\n", await new StreamReader(connection).ReadToEndAsync());
        }
    }

    [Fact]
    public async Task Named_contexts_replace_images()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var other = await fixture.BuildAsync("FROM busybox\nRUN echo other > /other\n");
        var image = await fixture.BuildAsync(
            "FROM alpine:latest\nCOPY --from=files a /a\nRUN cat /other /a > /both\n",
            Options with
            {
                Contexts = new Dictionary<string, NamedContext>
                {
                    ["alpine"] = new(Image: other.Id),
                    ["files"] = new FakeFolder().With("a", "folder\n").AsContext(),
                },
            }
        );
        Assert.Equal("other folder", fixture.Run(image, "cat /both | xargs"));

        var (first, second) = (await FilesAsync(), await FilesAsync());
        fixture.Images.Local.Rootfs.Create("c", first.DiffIds);
        Assert.Equal("folder\n", File.ReadAllText(Path.Combine(fixture.Images.Local.Rootfs.Mount("c"), "a")));
        Assert.Equal(first.Id, second.Id);

        Task<Image> FilesAsync() =>
            fixture.BuildAsync(
                "FROM files\nLABEL a=b\n",
                Options with
                {
                    Contexts = new Dictionary<string, NamedContext> { ["files"] = new FakeFolder().With("a", "folder\n").AsContext() },
                }
            );
    }

    [Theory]
    [InlineData("RUN --mount=type=what,target=/x true", "unsupported mount type \"what\"")]
    [InlineData("RUN --mount=type=cache true", "invalid mount target \"/\"")]
    [InlineData("RUN --mount=target=/x,size=3 true", "unexpected key 'size' in 'size=3'")]
    [InlineData("RUN --mount=type=cache,target=/x,sharing=some true", "unsupported sharing value \"some\"")]
    [InlineData("RUN --security=insecure true", "security.insecure is not allowed")]
    public async Task Invalid_mount_options_are_rejected(string instruction, string message)
    {
        using var fixture = await BuildFixture.OpenAsync();
        Assert.Equal(message, (await fixture.GetErrorAsync($"FROM busybox\n{instruction}\n", Options)).Message);
    }
}
