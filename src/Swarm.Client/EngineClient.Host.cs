using Swarm.Api.Daemon;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>The engine as a whole.</summary>
public sealed partial class EngineClient
{
    public Task<SystemInfo> InfoAsync(CancellationToken cancellation) => GetAsync<SystemInfo>("/info", cancellation);

    public Task<SystemVersion> VersionAsync(CancellationToken cancellation) => GetAsync<SystemVersion>("/version", cancellation);

    public Task<DiskUsage> DiskUsageAsync(CancellationToken cancellation) => GetAsync<DiskUsage>("/system/df", cancellation);
}
