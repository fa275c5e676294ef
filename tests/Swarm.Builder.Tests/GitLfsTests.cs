using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Swarm.Registry;

namespace Swarm.Builder.Tests;

/// <summary>Repositories with files in Git LFS. The objects are on another server than the repository, as on GitHub.</summary>
public sealed class GitLfsTests : IDisposable
{
    private const string Tracked = "echo '*.bin filter=lfs diff=lfs merge=lfs -text' >.gitattributes",
        Done = "git add .; git commit -qm one";

    private static readonly string Login = "basic " + Convert.ToBase64String("x-access-token:t0ken"u8);

    private readonly ConcurrentDictionary<string, string> _objects = [];
    private readonly ConcurrentQueue<string> _downloads = [];
    private readonly FakeSession _session = new() { Secrets = { ["GIT_AUTH_TOKEN"] = "t0ken" } };
    private readonly ScriptedRegistry _storage;
    private readonly GitServer _git;

    public GitLfsTests()
    {
        _storage = new ScriptedRegistry(ServeObjectAsync);
        _git = new GitServer(Login) { Lfs = AnswerBatchAsync };
    }

    private BuildOptions Options => new() { Session = _session };

    public void Dispose()
    {
        _git.Dispose();
        _storage.Dispose();
    }

    [Fact]
    public async Task Pointers_are_replaced_and_objects_are_downloaded_once()
    {
        using var fixture = await BuildFixture.OpenAsync();
        _git.Commit("inner", $"{Tracked}; {Pointer("i.bin", "inner")}; {Done}");
        _git.Commit(
            "a",
            $"""
            {Tracked}; mkdir sub; {Pointer("' a b.bin'", "one")}; {Pointer("sub/same.bin", "one")}; chmod +x sub/same.bin
            {Pointer("untracked", "two")}; {Pointer("sub/excluded.bin", "three")}; git config -f .lfsconfig lfs.fetchexclude 'excl*'
            echo plain >plain.bin; ln -s untracked link.bin; printf 'FROM busybox\nCOPY . /x\n' >Dockerfile
            git -c protocol.allow=always -c http.extraHeader='Authorization: {Login}' submodule --quiet add {_git.Url("inner.git")} in
            {Done}
            """
        );
        const string show =
            "cd /x; echo $(for f in ' a b.bin' sub/same.bin in/i.bin untracked sub/excluded.bin plain.bin; "
            + "do head -c 7 \"$f\"; echo; done) $(stat -c %a sub/same.bin)";
        var add = $"FROM busybox\nADD {_git.Url("a.git")} /x\n";
        var skipping = Options with { Arguments = new Dictionary<string, string?> { ["GIT_LFS_SKIP_SMUDGE"] = "1" } };
        Assert.Equal("version version version version version plain 755", fixture.Run(await fixture.BuildAsync(add, skipping), show));
        Assert.Equal("one one inner version version plain 755", fixture.Run(await fixture.BuildAsync(add, Options), show));
        Assert.Equal(["inner by signed, login none", "one by signed, login none"], _downloads.Order());

        // A power failure has emptied one of the kept objects.
        File.WriteAllText(Directory.GetFiles(fixture.Images.Folder["build-git"], Oid("one"), SearchOption.AllDirectories).Single(), "");
        _downloads.Clear();
        var context = await fixture.BuildAsync("", Options with { Address = _git.Url("a.git") });
        Assert.Equal("one one inner version version plain 755", fixture.Run(context, show));
        Assert.Equal(["one by signed, login none"], _downloads);
    }

    [Fact]
    public async Task Only_objects_of_the_requested_directory_are_needed()
    {
        using var fixture = await BuildFixture.OpenAsync();
        _git.Commit("a", $"{Tracked}; mkdir sub; ln -s sub alias; {Pointer("sub/a.bin", "one")}; {Pointer("sub2.bin", "two")}; {Done}");
        _objects.TryRemove(Oid("two"), out _);
        Assert.Equal(
            "one",
            fixture.Run(await fixture.BuildAsync($"FROM busybox\nADD {_git.Url("a.git#:alias")} /x\n", Options), "cat /x/a.bin")
        );
        Assert.StartsWith(
            $"ADD failed: failed to fetch sub2.bin from the Git LFS server {_git.Host}: Object does not exist.",
            (await fixture.GetErrorAsync($"FROM busybox\nADD {_git.Url("a.git")} /x\n", Options)).Message
        );
    }

    [Fact]
    public async Task Wrong_content_is_refused_without_naming_the_signed_URL()
    {
        using var fixture = await BuildFixture.OpenAsync();
        _git.Commit("a", $"{Tracked}; {Pointer("a.bin", "one")}; {Done}");
        _objects[Oid("one")] = "uno";
        var error = await fixture.GetErrorAsync($"FROM busybox\nADD {_git.Url("a.git")} /x\n", Options);
        Assert.Contains($"{_storage.Host}: the content does not match the object {Oid("one")}", error.Message);
        Assert.DoesNotContain("signature", error.Message);
    }

    [Fact]
    public async Task Server_of_the_lfsconfig_does_not_get_the_login_for_the_repository()
    {
        using var fixture = await BuildFixture.OpenAsync();
        string? seen = "nothing";
        using var other = new ScriptedRegistry(
            (request, response) =>
            {
                seen = request.Url!.AbsolutePath + request.Headers["Authorization"];
                return AnswerBatchAsync(request, response);
            }
        );
        _git.Commit("a", $"{Tracked}; {Pointer("a.bin", "one")}; git config -f .lfsconfig lfs.url http://{other.Host}/store; {Done}");
        Assert.Equal("one", fixture.Run(await fixture.BuildAsync($"FROM busybox\nADD {_git.Url("a.git")} /x\n", Options), "cat /x/a.bin"));
        Assert.Equal("/store/objects/batch", seen);
    }

    private static string Oid(string content) => Digest.Of(Encoding.UTF8.GetBytes(content)).Hex;

    /// <summary>Stores an object, and returns the command that writes its pointer.</summary>
    private string Pointer(string path, string content)
    {
        _objects[Oid(content)] = content;
        return $@"printf 'version https://git-lfs.github.com/spec/v1\noid sha256:{Oid(content)}\nsize {content.Length}\n' >{path}";
    }

    private async Task AnswerBatchAsync(HttpListenerRequest request, HttpListenerResponse response)
    {
        var objects = (await JsonNode.ParseAsync(request.InputStream))!["objects"]!
            .AsArray()
            .Select(one => (string)one!["oid"]!)
            .Select(oid =>
                _objects.ContainsKey(oid)
                    ? $$"""
                        {"oid":"{{oid}}","actions":{"download":
                        {"href":"http://{{_storage.Host}}/{{oid}}?signature=1","header":{"X-Key":"signed"} } } }
                        """
                    : $$"""{"oid":"{{oid}}","error":{"code":404,"message":"Object does not exist"} }"""
            );
        await ScriptedRegistry.SendAsync(
            response,
            Encoding.UTF8.GetBytes($$"""{"objects":[{{string.Join(',', objects)}}]}"""),
            request.ContentType == "application/vnd.git-lfs+json" ? 200 : 406
        );
    }

    private Task ServeObjectAsync(HttpListenerRequest request, HttpListenerResponse response)
    {
        var content = _objects[request.Url!.AbsolutePath[1..]];
        _downloads.Enqueue($"{content} by {request.Headers["X-Key"]}, login {request.Headers["Authorization"] ?? "none"}");
        return ScriptedRegistry.SendAsync(response, Encoding.UTF8.GetBytes(content));
    }
}
