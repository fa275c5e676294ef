using Swarm.Api.Wire;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    public Task<CleanupPolicy> CleanupPolicyAsync(CancellationToken cancellation) =>
        GetAsync<CleanupPolicy>("/swarm/cleanup-policy", cancellation);

    public Task SetCleanupPolicyAsync(CleanupPolicy policy, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/cleanup-policy", Json(policy), cancellation);
}
