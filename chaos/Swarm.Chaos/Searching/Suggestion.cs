using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Swarm.Compose.Conversion;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Searching;

/// <summary>Writes the scenario that is worth trying first for a stack.</summary>
public static partial class Suggestion
{
    /// <summary>The service that is slowed down is one that keeps data, because others wait for it.</summary>
    private static readonly string[] Stores =
    [
        "postgres",
        "mysql",
        "mariadb",
        "mongo",
        "redis",
        "valkey",
        "memcached",
        "rabbitmq",
        "nats",
        "elasticsearch",
        "minio",
    ];

    /// <summary>The ports of images that compose files rarely name, because only other services use them.</summary>
    private static readonly (string Image, int Port)[] KnownPorts =
    [
        ("postgres", 5432),
        ("mysql", 3306),
        ("mariadb", 3306),
        ("mongo", 27017),
        ("redis", 6379),
        ("valkey", 6379),
        ("memcached", 11211),
        ("rabbitmq", 5672),
        ("nats", 4222),
        ("elasticsearch", 9200),
        ("minio", 9000),
        ("nginx", 80),
        ("httpd", 80),
        ("caddy", 80),
        ("traefik", 80),
    ];

    /// <summary>
    /// The ports that rarely speak anything but HTTP. A connection is enough for others, because a service that does not speak
    /// HTTP never gives an answer to it.
    /// </summary>
    private static readonly int[] WebPorts = [80, 3000, 8000, 8080, 8081, 8888];

    /// <param name="file">The compose file, as the scenario names it.</param>
    /// <exception cref="Swarm.Compose.ComposeException">The project is invalid.</exception>
    public static string Write(ComposeProject project, string file, string name)
    {
        var stack = StackConversion.ConvertWithBuilds(project);
        var probes = stack.Services.Select(s => (Service: s, Probe: Probe(s, ExposedPort(project, s.Key)))).ToList();
        var asked = probes.Where(p => p.Probe is not null).Select(p => p.Service.Key).ToList();
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"name: {name}\nstack: {Quoted(file)}\nduration: 30s\n");
        text.Append("probes:                     # what must keep answering; limits: errors, longest-gap, p99\n");
        foreach (var (service, probe) in probes)
        {
            text.Append(
                probe is null ? $"  # {service.Key}: no port and no health check is known, so nothing asks it\n" : $"  - {probe}\n"
            );
        }

        if (asked.Count == 0)
        {
            text.Append("  - { command: \"true\", in: ")
                .Append(stack.Services[0].Key)
                .Append(" }   # replace by a command that checks something\n");
        }

        text.Append("faults:\n");
        foreach (var service in asked.DefaultIfEmpty(stack.Services[0].Key).Take(3))
        {
            text.Append($"  - {{ kind: kill, target: \"task of {service}\", every: 8s..15s }}\n");
        }

        text.Append("  - { kind: kill, target: worker, every: 10s..15s, for: 5s }\n");
        var store = stack.Services.FirstOrDefault(s => Stores.Contains(ImageOf(s)));
        if (store is not null && stack.Services.Count > 1)
        {
            text.Append($"  - {{ kind: slow, target: \"service {store.Key}\", delay: 200ms, every: 8s..12s, for: 3s }}\n");
        }

        return text.ToString();
    }

    /// <summary>Returns the first TCP port under <c>expose</c>, or zero. It has no effect in a cluster, so the services lack it.</summary>
    private static int ExposedPort(ComposeProject project, string service)
    {
        var exposed = ((project.Root["services"] as ComposeMap)?[service] as ComposeMap)?["expose"] as ComposeList;
        return (exposed?.Items ?? [])
            .OfType<ComposeScalar>()
            .Select(port => port.Text.Split('/'))
            .Where(parts => parts is [_] or [_, "tcp"])
            .Select(parts =>
                ushort.TryParse(parts[0].Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0
            )
            .FirstOrDefault(port => port > 0);
    }

    /// <param name="exposed">A port that only other services use, or zero.</param>
    private static string? Probe(StackService service, int exposed)
    {
        var test = string.Join(' ', service.Spec.TaskTemplate?.ContainerSpec?.Healthcheck?.Test?.Skip(1) ?? []);
        if (LocalAddress().Match(test) is { Success: true } address)
        {
            return $"{{ http: {Quoted($"http://{service.Key}{address.Groups["rest"].Value}")} }}";
        }

        var known = KnownPorts.FirstOrDefault(k => k.Image == ImageOf(service)).Port;
        var published = (int)(service.Spec.EndpointSpec?.Ports?.FirstOrDefault(p => p.Protocol is null or "tcp")?.TargetPort ?? 0);
        var port =
            published > 0 ? published
            : exposed > 0 ? exposed
            : known;
        return port > 0
            ? WebPorts.Contains(port)
                ? $"{{ http: \"http://{service.Key}{(port == 80 ? "" : $":{port}")}/\" }}"
                : $"{{ tcp: \"{service.Key}:{port}\" }}"
            : test.Length > 0
                ? $"{{ command: {Quoted(test)}, in: {service.Key} }}"
                : null;
    }

    /// <summary>Returns the last part of an image's name, without its tag.</summary>
    private static string ImageOf(StackService service) =>
        (service.Spec.TaskTemplate?.ContainerSpec?.Image ?? "").Split('@')[0].Split('/')[^1].Split(':')[0];

    private static string Quoted(string text) =>
        '"' + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) + '"';

    /// <summary>An address of the container itself, as health checks use it. Clients for HTTP need no scheme.</summary>
    [GeneratedRegex(@"(http://|\b(curl|wget)\s([^|&;]*\s)?)(localhost|127\.0\.0\.1)(?<rest>(:\d+)?(/[^\s""'|&;]*)?)")]
    private static partial Regex LocalAddress();
}
