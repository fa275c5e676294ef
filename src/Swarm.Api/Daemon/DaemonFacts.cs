using Swarm.Engine.Runtime;

namespace Swarm.Api.Daemon;

/// <summary>Properties in <c>docker version</c> and <c>docker info</c> that are fixed while the daemon runs.</summary>
public sealed record DaemonFacts
{
    public required HostFacts Host { get; init; }

    /// <summary>Unique id of this daemon, kept across restarts.</summary>
    public required string EngineId { get; init; }
    public required string EngineVersion { get; init; }
    public string GitCommit { get; init; } = "";
    public string BuildTime { get; init; } = "";
    public required string DataRoot { get; init; }
    public string StorageDriver { get; init; } = "overlay2";

    /// <summary>The storage driver's status for <c>docker info</c>, as pairs of name and value.</summary>
    public IReadOnlyList<IReadOnlyList<string>> DriverStatus { get; init; } = [];

    /// <summary>Name of the default OCI runtime.</summary>
    public string Runtime { get; init; } = "crun";
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>Properties in <c>docker info</c> that change while the daemon runs.</summary>
public interface ISystemInfo
{
    /// <summary>
    /// Speeds up a container start that may follow soon. Called on every ping, because `docker run` pings first. Does
    /// not block.
    /// </summary>
    void Prepare();

    ContainerCounts Containers { get; }

    int Images { get; }

    /// <summary>Number of clients that are currently subscribed to events.</summary>
    int EventListeners { get; }

    /// <summary>Returns the version of the default OCI runtime. Both strings are empty if it is unknown.</summary>
    Task<RuntimeVersion> RuntimeVersionAsync(CancellationToken cancellation);

    /// <summary>The displayed part of the configuration. A reload changes it.</summary>
    ConfiguredFacts Configured { get; }
}

public readonly record struct ContainerCounts(int Running, int Paused, int Stopped);
