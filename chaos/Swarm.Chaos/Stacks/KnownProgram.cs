using Swarm.Api.Wire;

namespace Swarm.Chaos.Stacks;

/// <summary>A server that compose files rarely describe, because only other services use it.</summary>
/// <param name="Names">The names of its images and of its program.</param>
/// <param name="Client">Its ready-made client.</param>
internal sealed record KnownProgram(string[] Names, int Port, string? Client = null, bool IsStore = true, bool SpeaksHttp = false)
{
    public static readonly KnownProgram Sentinel = new(["redis-sentinel", "valkey-sentinel", "--sentinel"], 26379, IsStore: false);

    private static readonly KnownProgram[] All =
    [
        Sentinel,
        new(["postgres", "postgresql", "postgis", "timescaledb", "pgvector"], 5432, "postgres"),
        new(["redis", "redis-server", "valkey", "valkey-server"], 6379, "redis"),
        new(["etcd"], 2379, "etcd", SpeaksHttp: true),
        new(["nats", "nats-server"], 4222, "nats"),
        new(["mysql", "mysqld", "mariadb", "mariadbd"], 3306),
        new(["mongo", "mongod"], 27017),
        new(["memcached"], 11211),
        new(["rabbitmq", "rabbitmq-server"], 5672),
        new(["elasticsearch"], 9200, SpeaksHttp: true),
        new(["minio"], 9000, SpeaksHttp: true),
        new(["nginx", "httpd", "caddy", "traefik"], 80, IsStore: false, SpeaksHttp: true),
    ];

    /// <summary>Finds the program of a container. The image of a database may also run its tools, such as a backup.</summary>
    /// <param name="standard">The command of the image.</param>
    public static KnownProgram? Of(ContainerSpec container, IReadOnlyList<string> standard)
    {
        var image = container.Image!.Split('@')[0].Split('/')[^1].Split(':')[0];
        string[] own = [.. container.Command ?? [], .. container.Args ?? []];
        var isStandard = own is [] or [['-', ..], ..];
        var words = (isStandard ? [.. standard, .. own] : own).SelectMany(text => text.Split()).Where(word => word.Length > 0).ToList();

        // The value of an option, as in `psql -h postgres`, is no program.
        var programs = words
            .Where((word, i) => word.StartsWith('-') || i == 0 || words[i - 1] is "-c" or "--" or not ['-', ..])
            .Select(Path.GetFileName)
            .ToList();
        if (Sentinel.Names.Intersect(programs).Any())
        {
            return Sentinel;
        }

        if (Array.Find(All, known => known.Names.Contains(image)) is { } named)
        {
            return isStandard || named.Client is null || named.Names.Intersect(programs).Any() ? named : null;
        }

        // Any application may have a host called redis among its arguments, so only the program itself counts.
        var first = programs.Find(program => !program!.Contains("entrypoint", StringComparison.Ordinal));
        return Array.Find(All, known => known.Names.Contains(first));
    }
}
