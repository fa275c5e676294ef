using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Swarm.Api.Readers;

namespace Swarm.Api.Tests;

public sealed class ReaderRoutesTests
{
    /// <summary>The routes that answer GET or HEAD, and that a reader may not call. No other method is ever allowed.</summary>
    private static readonly string[] Refused =
    [
        // Tokens, keys and the content of configs. The labels of a secret have a hash of its content.
        "/swarm /swarm/unlockkey /secrets /secrets/{id} /configs /configs/{id} /registry /swarm/alerts /proxy",
        // Files, logs and terminals.
        "/containers/{id}/archive /containers/{id}/export /containers/{id}/changes /containers/{id}/logs /containers/{id}/attach/ws",
        "/tasks/{id}/archive /tasks/{id}/logs /tasks/{id}/running /services/{id}/logs /images/get /images/{name}/get /images/{**path}",
        // Commands, variables, and what programs have printed.
        "/containers/{id}/top /containers/{id}/{alias}/json /exec/{id}/json /tasks/exec/{id}/json /images/{name}/history",
        "/images/{name}/json /services/{id}/history /services/{id}/rollback /services/{id}/cron /cron /swarm/top /audit /system/df",
        "/swarm/stacks/{name}/deployments /swarm/stacks/{name}/deployments/{number} /swarm/stacks/{name}/deployments/{number}/output",
        // The errors of tasks, constraints and paths.
        "/services/{id}/why",
        // They make the node call other machines.
        "/images/search /distribution/{name}/json /distribution/{**path} /networks/{id}/check /system/checkup /swarm/image",
        // No reader is known to need them.
        "/autoupdates /services/{id}/autoupdate /swarm/cleanup-policy /swarm/volume-policy /swarm/recovery",
        "/swarm/consensus /swarm/consensus/managers",
        "/swarm/encryption",
        "/swarm/content /swarm/data /swarm/volumes /swarm/volumes/{name} /plugins /plugins/{**name} /metrics /metrics/targets",
    ];

    [Fact]
    public void Each_route_says_whether_a_reader_may_call_it()
    {
        var promised = Regex.Matches(Read("tests/Swarm.Architecture.Tests/Promise/routes.txt"), @"(?m)^(/\S+)\n(  \w+\n)*?  (GET|HEAD)");
        var mapped =
            from project in (string[])["Swarm.Api", "Swarm.Daemon", "Swarm.BuildKit"]
            from file in Directory.EnumerateFiles(PathOf($"src/{project}"), "*.cs", SearchOption.AllDirectories)
            from route in Regex.Matches(File.ReadAllText(file), """(?:routes|\n\s*)\.Map(?:Get|Methods|Group|)\(\s*"(/[^"]+)",""")
            select route;
        Assert.Equal(
            promised.Concat(mapped).Select(route => route.Groups[1].Value).Distinct().Order(),
            Refused.SelectMany(line => line.Split(' ')).Concat(ReaderRoutes.All.Keys).Order()
        );
    }

    [Fact]
    public void Field_that_is_not_listed_stays_hidden_at_any_depth()
    {
        var fields = AllowedFields.Parse("ID Mode Spec { Labels { * } Ports { Port } }");
        using var value = JsonDocument.Parse(
            """
            {"ID": "a", "Later": 1, "Mode": {"Later": 1}, "Spec": {"Labels": {"x": "y", "swarm.stack.spec": "digest", "z": {"Later": 1}},
             "Ports": [{"Port": 80, "Later": [1]}, null]}}
            """
        );
        using var output = new MemoryStream();
        using (var writer = new Utf8JsonWriter(output))
        {
            fields.Copy(value.RootElement, writer);
        }

        Assert.Equal(
            """{"ID":"a","Mode":{},"Spec":{"Labels":{"x":"y","z":{}},"Ports":[{"Port":80},null]}}""",
            Encoding.UTF8.GetString(output.ToArray())
        );
    }

    private static string Read(string file) => File.ReadAllText(PathOf(file));

    private static string PathOf(string file, [CallerFilePath] string own = "") => Path.GetFullPath(Path.Combine(own, "../../..", file));
}
