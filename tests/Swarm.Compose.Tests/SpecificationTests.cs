using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Tests;

/// <summary>Each key of the Compose specification takes effect, gets a warning or is refused.</summary>
public sealed class SpecificationTests : IDisposable
{
    private const string Project = """
        {
          "services": {
            "web": {"image": "busybox"},
            "db": {"image": "db", "user": "db", "networks": ["one"], "volumes": ["one:/data"]}
          },
          "networks": {"one": {}},
          "volumes": {"one": {}, "other": {}},
          "secrets": {"one": {"file": "a.env"}, "other": {"environment": "B"}},
          "configs": {"one": {"file": "a.env"}, "other": {"content": "b"}}
        }
        """;

    /// <summary>What a mapping needs beside the key that is tried, by its own key.</summary>
    private static readonly (string Step, string Keys)[] Required =
    [
        ("include[]", """{"path": "included.yaml"}"""),
        ("build", """{"context": "."}"""),
        ("secrets[]", """{"source": "one"}"""),
        ("configs[]", """{"source": "one"}"""),
        ("devices[]", """{"source": "/dev/null"}"""),
        ("env_file[]", """{"path": "a.env"}"""),
        ("extends", """{"service": "web", "file": "base.yaml"}"""),
        ("ports[]", """{"target": 80}"""),
        ("preferences[]", """{"spread": "node.id"}"""),
        ("volumes[]", """{"type": "volume", "source": "one", "target": "/data"}"""),
        ("config[]", """{"subnet": "10.1.0.0/24"}"""),
        ("environment", """{"environment": "A"}"""),
        ("content", """{"content": "a"}"""),
        ("outer", """{"external": {"name": "a"}}"""),
    ];

    private readonly Files _files = new Files()
        .With("a.env", "A='a'")
        .With("other/.env", "TAG=other")
        .With("included.yaml", "services: {included: {image: 'app:${TAG:-1}'}}")
        .With("other/included.yaml", "services: {included: {image: other}}")
        .With("base.yaml", "services: {web: {user: web}, db: {user: db}}")
        .With("other/compose.yaml", "services: {web: {image: other, user: other}}");

    public SpecificationTests() => (_files.Variables["A"], _files.Variables["B"]) = ("a", "b");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_key_is_dropped_in_silence(bool hasComposeMeaning)
    {
        var samples = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "specification-keys.txt"))
            .Where(line => !line.StartsWith('#'))
            .Select(line => line.Split(' ', 2));
        var faults = samples.Select(sample => (Path: sample[0], Fault: FaultOf(sample[0], sample[1], hasComposeMeaning)));

        // All ports are open to a service's networks, as under Compose, and only chaos runs read `expose`. Docker's stacks need `version`.
        string[] silent = hasComposeMeaning ? ["services.web.expose"] : ["version", "services.web.expose"];
        var found = faults.Where(one => one.Fault is not null).Select(one => $"{one.Path}: {one.Fault}").ToList();
        Assert.True(found.SequenceEqual(silent.Select(path => $"{path}: silent")), string.Join('\n', found));
    }

    [Theory]
    [InlineData("scale: 2, deploy: {replicas: 3}", "", "scale")]
    [InlineData("cpus: 1, deploy: {resources: {limits: {cpus: 2}}}", "", "cpus")]
    [InlineData("mem_limit: 1g, deploy: {resources: {limits: {memory: 2g}}}", "", "mem_limit")]
    [InlineData("pids_limit: 1, deploy: {resources: {limits: {pids: 2}}}", "", "pids_limit")]
    [InlineData("mem_reservation: 1g, deploy: {resources: {reservations: {memory: 2g}}}", "", "mem_reservation")]
    [InlineData("scale: 2, mem_limit: 1g, deploy: {replicas: 2, resources: {limits: {memory: 1024m}}}", "", "")]
    [InlineData("networks: [n]", "networks: {n: {external: true, internal: true, ipam: {}}}", "internal ipam")]
    [InlineData("networks: {n: {aliases: [a]}}", "networks: {n: {external: true, name: host}}", "aliases")]
    [InlineData("volumes: ['v:/a', 'v:/b']", "volumes: {v: {external: true, name: a, driver: local, x-note: a}}", "driver")]
    [InlineData("secrets: [s]", "secrets: {s: {external: true, labels: [a=b]}}", "labels")]
    [InlineData("configs: [c]", "configs: {c: {external: {name: a}, name: b}}", "name")]
    public void Key_that_another_one_overrules_gets_one_warning(string service, string elements, string ignored)
    {
        _files.With("compose.yaml", $"services:\n  web: {{image: busybox, {service}}}\n{elements}");
        var warnings = StackConversion.ConvertWithBuilds(_files.Load()).Warnings;
        Assert.Equal(ignored, string.Join(' ', warnings.Select(warning => Regex.Match(warning, @"ignoring (\w+): ").Groups[1].Value)));
    }

    [Fact]
    public void Invalid_image_is_refused_with_its_place_and_an_id_is_accepted()
    {
        _files.With("compose.yaml", "services:\n  web:\n    user: a\n    image: busybox.\n");
        Assert.Matches(@"^compose\.yaml:4\S* services\.web\.image: .*'busybox\.'", Files.ErrorOf(() => _files.Convert()));

        var id = new string('a', 64);
        _files.With("compose.yaml", $"services: {{web: {{image: {id}}}}}");
        Assert.Equal(id, _files.Convert().Services[0].Spec.TaskTemplate!.ContainerSpec!.Image);
    }

    /// <summary>Returns `null` if the key changes the stack, or if a message is about the key or one above it.</summary>
    private string? FaultOf(string path, string sample, bool hasComposeMeaning)
    {
        var steps = path.Split('.');
        var project = JsonNode.Parse(Project)!;
        var parent = steps[..^1].Aggregate(project, Enter);
        if (steps is ["services", _, "build", ..] && hasComposeMeaning)
        {
            project["services"]!["web"]!.AsObject().Remove("image");
        }

        if (steps is [.., "env_file[]", "required"])
        {
            parent["path"] = "missing.env";
        }

        var without = Convert(project, hasComposeMeaning);
        parent[steps[^1]] = Regex.IsMatch(sample, """^([\[{"]|true$|false$|[0-9]+$)""") ? JsonNode.Parse(sample) : sample;
        var with = Convert(project, hasComposeMeaning);
        if (with.Messages.Length == 0)
        {
            return with == without ? "silent" : null;
        }

        var names = string.Join('|', steps.Skip(steps[0] == "services" ? 2 : 0).Select(step => step.TrimEnd('[', ']')));
        var isVerdict = Regex.IsMatch(with.Messages, $@"ignoring ({names})\b|\b({names}): .*(not supported|: (use|remove) |share one)");
        return isVerdict && !with.Messages.Contains("unknown key", StringComparison.Ordinal) ? null : with.Messages;
    }

    private static JsonNode Enter(JsonNode node, string step)
    {
        var name = step.TrimEnd('[', ']');
        if (node[name] is { } existing)
        {
            return existing;
        }

        var mapping = JsonNode.Parse(Array.Find(Required, required => required.Step == step).Keys ?? "{}")!;
        node[name] = name == step ? mapping : new JsonArray(mapping);
        return mapping;
    }

    private (string Stack, string Messages) Convert(JsonNode project, bool hasComposeMeaning)
    {
        _files.With("compose.yaml", project.ToJsonString());
        try
        {
            var stack = hasComposeMeaning ? StackConversion.ConvertWithBuilds(_files.Load()) : _files.Convert();
            return (JsonSerializer.Serialize(stack), string.Join(' ', stack.Warnings));
        }
        catch (ComposeException refusal)
        {
            return ("", refusal.Message);
        }
    }
}
