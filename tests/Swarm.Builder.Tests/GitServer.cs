using System.Diagnostics;
using System.Net;

namespace Swarm.Builder.Tests;

/// <summary>Git repositories on a loopback web server that serves plain files and thus does not support shallow clones.</summary>
internal sealed class GitServer : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ScriptedRegistry _web;

    /// <param name="authorization">Required Authorization header; <c>null</c> to allow anonymous requests.</param>
    public GitServer(string? authorization = null) =>
        _web = new ScriptedRegistry(
            async (request, response) =>
            {
                var file = _folder["served" + request.Url!.AbsolutePath];
                var isAllowed = authorization is null || request.Headers["Authorization"] == authorization;
                if (
                    isAllowed
                    && Lfs is not null
                    && request.Url.AbsolutePath.EndsWith(".git/info/lfs/objects/batch", StringComparison.Ordinal)
                )
                {
                    await Lfs(request, response);
                    return;
                }

                await (
                    isAllowed && System.IO.File.Exists(file)
                        ? ScriptedRegistry.SendAsync(response, await System.IO.File.ReadAllBytesAsync(file))
                        : ScriptedRegistry.SendAsync(response, [], isAllowed ? 404 : 401)
                );
            }
        );

    /// <summary>Answers the batch requests of Git LFS; <c>null</c> if the server has none.</summary>
    public Func<HttpListenerRequest, HttpListenerResponse, Task>? Lfs { get; init; }

    /// <summary>HOST:PORT of the server.</summary>
    public string Host => _web.Host;

    /// <summary>Returns the number of git objects requested since the last call.</summary>
    public int TakeObjects()
    {
        var count = _web.Requests.Count(request => request.Contains("/objects/", StringComparison.Ordinal));
        _web.Requests.Clear();
        return count;
    }

    public string Url(string name) => $"http://{Host}/{name}";

    /// <summary>Adds a plain file.</summary>
    public GitServer File(string name, byte[] content)
    {
        Directory.CreateDirectory(_folder["served"]);
        System.IO.File.WriteAllBytes(_folder[$"served/{name}"], content);
        return this;
    }

    /// <summary>Commits the changes of a shell script to NAME.git. Returns the commit hash.</summary>
    public string Commit(string name, string script)
    {
        var work = _folder[$"work-{name}"];
        Run(
            $"""
            mkdir -p {work} {_folder["served"]}; cd {work}
            [ -d .git ] || git init -q -b main --template=
            {script}
            git clone -q --bare . {_folder[$"served/{name}.git"]}.new
            rm -rf {_folder[$"served/{name}.git"]}; mv {_folder[$"served/{name}.git"]}.new {_folder[$"served/{name}.git"]}
            git -C {_folder[$"served/{name}.git"]} update-server-info
            """
        );
        return Run($"git -C {work} rev-parse HEAD");
    }

    public void Dispose()
    {
        _web.Dispose();
        _folder.Dispose();
    }

    private static string Run(string script)
    {
        Requires.Programs("git");
        var start = new ProcessStartInfo("/bin/sh", ["-ec", script]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (
            var (name, value) in new[]
            {
                ("GIT_AUTHOR_NAME", "a"),
                ("GIT_AUTHOR_EMAIL", "a@a"),
                ("GIT_COMMITTER_NAME", "a"),
                ("GIT_COMMITTER_EMAIL", "a@a"),
                ("GIT_CONFIG_GLOBAL", "/dev/null"),
            }
        )
        {
            start.Environment[name] = value;
        }

        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, errors.Result);
        return text.Trim();
    }
}
