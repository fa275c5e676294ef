using Swarm.Api.Wire;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    public Task<EncryptionSetting> EncryptionAsync(CancellationToken cancellation) =>
        GetAsync<EncryptionSetting>("/swarm/encryption", cancellation);

    public Task SetEncryptionAsync(EncryptionSetting setting, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/encryption", Json(setting), cancellation);
}
