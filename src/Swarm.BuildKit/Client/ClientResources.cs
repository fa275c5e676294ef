namespace Swarm.BuildKit.Client;

/// <summary>Resources that a client provides for a build.</summary>
public sealed record ClientResources
{
    /// <summary>Stable name of the build context, by which the daemon finds the files of earlier builds.</summary>
    public required string SharedKey { get; init; }

    /// <summary>Paths of folders by the names that the build's options refer to.</summary>
    public required IReadOnlyDictionary<string, string> Folders { get; init; }

    /// <summary>Functions that read a secret, by its id.</summary>
    public required IReadOnlyDictionary<string, Func<byte[]>> Secrets { get; init; }

    /// <summary>Sockets of SSH agents by id.</summary>
    public required IReadOnlyDictionary<string, string> Agents { get; init; }

    /// <summary>Returns the login for a registry's host, or <c>null</c> if there is none.</summary>
    public required Func<string, ClientLogin?> Login { get; init; }

    /// <summary>Functions that read the archive of an output, by the output's number.</summary>
    public required IReadOnlyDictionary<int, Func<Stream, Task>> Outputs { get; init; }

    /// <summary>Paths of the local caches that the daemon may read.</summary>
    public IReadOnlyList<string> CacheSources { get; init; } = [];

    /// <summary>Paths of the local caches that the daemon may write.</summary>
    public IReadOnlyList<string> CacheTargets { get; init; } = [];

    /// <summary>An archive that is the build context, or <c>null</c>.</summary>
    public Stream? Input { get; init; }
}

/// <param name="User">Name of the user, or empty if the secret is an identity token.</param>
public sealed record ClientLogin(string User, string Secret)
{
    public override string ToString() => nameof(ClientLogin);
}
