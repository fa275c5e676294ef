using System.Text;
using Swarm.Builder.Remotes;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Images;

namespace Swarm.Builder.Tests;

/// <summary>Remote build contexts and remote sources of ADD.</summary>
public sealed class RemoteFilesTests
{
    private const string Commits = """
        printf 'FROM busybox\nCOPY . /x/\n' > Dockerfile; mkdir -p sub; printf 'FROM busybox\nCOPY f /sub\n' > sub/Dockerfile; echo one > sub/f
        ln -s / out; git add .; git commit -qm one; git tag -a v1 -m v1
        echo two > sub/f; git add .; git commit -qm two
        git checkout -q -B other; echo three > sub/f; git add .; git commit -qm three; git checkout -q main
        """;

    [Theory]
    [InlineData("https://h/a.git", "https://h/a.git", "HEAD", "")]
    [InlineData("https://h/a.git#main:sub/dir", "https://h/a.git", "main", "sub/dir")]
    [InlineData("https://h/a.git#:sub", "https://h/a.git", "HEAD", "sub")]
    [InlineData("https://h/a.git?branch=x%2Fy&subdir=sub", "https://h/a.git", "refs/heads/x/y", "sub")]
    [InlineData("https://h/a.git?tag=v1&submodules=0", "https://h/a.git", "refs/tags/v1", "")]
    [InlineData("https://me:secret@h/a.git", "https://h/a.git", "HEAD", "")]
    [InlineData("github.com/moby/moby#v1", "https://github.com/moby/moby", "v1", "")]
    [InlineData("git@h:a/b.git#v1", "git@h:a/b.git", "v1", "")]
    [InlineData("ssh://git@h:22/a/b", "ssh://git@h:22/a/b", "HEAD", "")]
    [InlineData("git://h/a", "git://h/a", "HEAD", "")]
    public void Git_addresses_are_parsed(string text, string repository, string reference, string folder)
    {
        var git = GitAddress.TryParse(text)!;
        Assert.Equal((repository, reference, folder), (git.Repository, git.Reference, git.Folder));
        Assert.DoesNotContain("secret", git.ToString());
    }

    [Theory]
    [InlineData("https://h/a.tar")]
    [InlineData("https://h/a.git/file")]
    [InlineData("a.git")]
    [InlineData("/a.git")]
    [InlineData("file:///a.git")]
    [InlineData("ext::sh")]
    public void Other_addresses_are_not_git_addresses(string text) => Assert.Null(GitAddress.TryParse(text));

    [Theory]
    [InlineData("https://h/a.git#--upload-pack=x", "invalid git reference \"--upload-pack=x\"")]
    [InlineData("https://h/a.git?what=x", "unexpected query \"what\"")]
    [InlineData("https://h/a.git?branch=a#b", "ref conflicts: \"refs/heads/a\" and \"b\"")]
    public void Invalid_git_addresses_are_rejected(string text, string why) =>
        Assert.Equal(why, Assert.Throws<EngineException>(() => GitAddress.TryParse(text)).Message);

    [Fact]
    public async Task Build_context_is_fetched_from_a_git_repository()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer();
        var second = server.Commit("a", Commits);
        var whole = await Build("a.git");
        Assert.Equal("two none", fixture.Run(whole, "echo $(cat /x/sub/f) $(ls -d /x/.git 2>/dev/null || echo none)"));
        Assert.Equal("three", fixture.Run(await Build("a.git#other:sub"), "cat /sub"));
        Assert.Equal("one", fixture.Run(await Build("a.git#v1:sub"), "cat /sub"));
        Assert.Equal("two", fixture.Run(await Build($"a.git#{second}:sub"), "cat /sub"));
        Assert.Equal("one", fixture.Run(await Build("a.git?tag=v1&subdir=sub"), "cat /sub"));
        Assert.Equal(whole.Id, (await Build("a.git")).Id);
        Assert.Equal("two", fixture.Run(await Build($"a.git?commit={second}&subdir=sub"), "cat /sub"));
        Assert.Equal(
            "repository does not contain ref none",
            (await Assert.ThrowsAsync<EngineException>(() => Build("a.git#none"))).Message
        );
        Assert.Equal("none: no such directory", (await Assert.ThrowsAsync<EngineException>(() => Build("a.git#:none"))).Message);

        // The absolute link is resolved within the repository.
        Assert.Equal("two", fixture.Run(await Build("a.git#:out/sub"), "cat /sub"));
        Assert.Equal(
            "expected checksum to match 1234, got " + second,
            (await Assert.ThrowsAsync<EngineException>(() => Build("a.git?commit=1234"))).Message
        );
        Assert.Empty(Directory.EnumerateFileSystemEntries(fixture.Images.Folder["build"]));

        Task<Image> Build(string address) => fixture.BuildAsync("", new BuildOptions { Address = server.Url(address) });
    }

    [Fact]
    public async Task Only_new_git_objects_are_fetched()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer();
        server.Commit("a", Commits);
        await BuildAsync();
        Assert.NotEqual(0, server.TakeObjects());
        await BuildAsync();
        Assert.Equal(0, server.TakeObjects());
        server.Commit("a", "echo four > sub/f; git add .; git commit -qm four");
        Assert.Equal("four", fixture.Run(await BuildAsync(), "cat /x/sub/f"));

        // Simulate a killed git process, and then a power failure.
        var kept = Assert.Single(Directory.GetDirectories(fixture.Images.Folder["build-git"])) + "/data";
        File.WriteAllText(kept + "/shallow.lock", "");
        await BuildAsync();
        foreach (var file in Directory.GetFiles(kept + "/objects", "*", SearchOption.AllDirectories))
        {
            File.WriteAllText(file, "");
        }

        Assert.Equal("four", fixture.Run(await BuildAsync(), "cat /x/sub/f"));
        Assert.Single(fixture.Builder().Repositories.List());

        Task<Image> BuildAsync() => fixture.BuildAsync("", new BuildOptions { Address = server.Url("a.git"), NoCache = true });
    }

    [Fact]
    public async Task Git_directory_is_kept_on_request()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer();
        var commit = server.Commit("a", Commits);
        var arguments = new Dictionary<string, string?> { ["BUILDKIT_CONTEXT_KEEP_GIT_DIR"] = "1" };
        var image = await fixture.BuildAsync("", new BuildOptions { Address = server.Url("a.git"), Arguments = arguments });
        Assert.Equal(
            $"{commit} 1 none",
            fixture.Run(
                image,
                "cd /x/.git; echo $(cat HEAD) $(ls objects/pack/*.pack | wc -l) $(ls objects/info/alternates 2>/dev/null || echo none)"
            )
        );
    }

    [Fact]
    public async Task Sha256_repositories_are_supported()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer();
        var commit = server.Commit("a", "rm -rf .git; git init -q -b main --template= --object-format=sha256\n" + Commits);
        Assert.Equal(64, commit.Length);
        Assert.Equal(
            "two",
            fixture.Run(await fixture.BuildAsync("", new BuildOptions { Address = server.Url($"a.git#{commit}") }), "cat /x/sub/f")
        );
    }

    [Fact]
    public async Task Steps_after_a_git_source_are_cached_by_commit()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer();
        var commit = server.Commit("a", Commits);
        var first = await fixture.BuildAsync($"FROM busybox\nADD --keep-git-dir {server.Url("a.git#main")} /x\nRUN date +%N >/y\n");
        Assert.Equal(
            first.Id,
            (
                await fixture.BuildAsync(
                    $"FROM busybox\nADD --keep-git-dir --checksum={commit} {server.Url("a.git")} /x\nRUN date +%N >/y\n"
                )
            ).Id
        );
    }

    [Fact]
    public async Task Submodules_are_checked_out()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer();
        server.Commit("inner", "echo inner > f; git add .; git commit -qm one");
        server.Commit(
            "outer",
            $"git -c protocol.allow=always submodule --quiet add {server.Url("inner.git")} in; printf 'FROM busybox\\nCOPY "
                + ". /x/\\n' > Dockerfile; git add .; git commit -qm one"
        );
        var image = await fixture.BuildAsync("", new BuildOptions { Address = server.Url("outer.git") });
        Assert.Equal("inner .gitmodules Dockerfile in f", fixture.Run(image, "echo $(cat /x/in/f) $(ls -A /x) $(ls -A /x/in)"));
    }

    [Fact]
    public async Task Add_clones_private_repositories_with_credentials()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer("basic " + Convert.ToBase64String("x-access-token:t0ken"u8));
        var session = new FakeSession();
        var commit = server.Commit("a", Commits);
        var text =
            $"FROM busybox\nADD --keep-git-dir=true {server.Url("a.git#other:sub")} /s/\n"
            + $"ADD --checksum={commit} {server.Url("a.git")} /x\n";
        Assert.StartsWith("ADD failed: git fetch: ", (await fixture.GetErrorAsync(text, new BuildOptions { Session = session })).Message);
        session.Secrets["GIT_AUTH_TOKEN." + server.Host] = "t0ken\n";
        var image = await fixture.BuildAsync(text, new BuildOptions { Session = session });
        Assert.Equal("three two none", fixture.Run(image, "echo $(cat /s/f) $(cat /x/sub/f) $(ls -d /x/.git 2>/dev/null || echo none)"));
        Assert.Equal(
            "two",
            fixture.Run(await fixture.BuildAsync($"FROM busybox\nADD http://x-access-token:t0ken@{server.Host}/a.git /x\n"), "cat /x/sub/f")
        );
    }

    [Fact]
    public async Task Build_context_is_downloaded_from_a_web_server()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var archive = new MemoryStream();
        var writer = new TarWriter(archive);
        writer.Write(
            new TarEntry
            {
                Type = TarEntryType.File,
                Name = "d/Dockerfile"u8.ToArray(),
                Mode = 0b110_100_100,
            },
            "FROM busybox\nCOPY d/Dockerfile /x\n"u8
        );
        writer.Finish();
        using var server = new GitServer()
            .File("a.tar", archive.ToArray())
            .File("plain", "FROM busybox\nRUN echo plain > /x\n"u8.ToArray());
        Assert.Equal(
            "FROM busybox",
            fixture.Run(
                await fixture.BuildAsync("", new BuildOptions { Address = server.Url("a.tar"), Dockerfile = "d/Dockerfile" }),
                "head -1 /x"
            )
        );
        Assert.Equal("plain", fixture.Run(await fixture.BuildAsync("", new BuildOptions { Address = server.Url("plain") }), "cat /x"));
        Assert.Equal(
            $"failed to GET {server.Url("none")} with status 404 Not Found",
            (await fixture.GetErrorAsync("", new BuildOptions { Address = server.Url("none") })).Message
        );
        Assert.Equal(
            "unsupported address ftp://h/x: expected a git repository or an HTTP(S) URL",
            (await fixture.GetErrorAsync("", new BuildOptions { Address = "ftp://h/x" })).Message
        );
    }

    [Fact]
    public async Task Named_contexts_can_be_remote()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer().File("one", Encoding.UTF8.GetBytes("1"));
        server.Commit("a", Commits);
        var contexts = new Dictionary<string, NamedContext>
        {
            ["repo"] = new(Remote: new RemoteSource(server.Url("a.git#v1:sub"))),
            ["file"] = new(Remote: new RemoteSource(server.Url("one"))),
        };
        var session = new FakeSession();
        var image = await fixture.BuildAsync(
            "FROM busybox\nCOPY --from=repo f /\nCOPY --from=file one /\n",
            new BuildOptions { Session = session, Contexts = contexts }
        );
        Assert.Equal("one 1", fixture.Run(image, "echo $(cat /f) $(cat /one)"));
        Assert.Contains($"[context] load git source {server.Url("a.git#v1:sub")}", session.Steps);
    }
}
