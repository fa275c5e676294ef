using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Cli.Cluster;

/// <summary>Secrets or configs. A config has the fields of a secret except the driver, so both use the types of secrets here.</summary>
internal sealed record PayloadKind(string Name)
{
    public static PayloadKind Secret { get; } = new("secret");
    public static PayloadKind Config { get; } = new("config");

    public async Task<IReadOnlyList<SecretInspect>> ListAsync(
        EngineClient engine,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    )
    {
        if (this == Secret)
        {
            return await engine.SecretsAsync(cancellation, filters);
        }

        return [.. (await engine.ConfigsAsync(cancellation, filters)).Select(AsSecret)];
    }

    /// <returns>The new object's id.</returns>
    public Task<string> CreateAsync(EngineClient engine, SecretSpec spec, CancellationToken cancellation)
    {
        if (this == Secret)
        {
            return engine.CreateSecretAsync(spec, cancellation);
        }

        var config = new ConfigSpec
        {
            Name = spec.Name,
            Labels = spec.Labels,
            Data = spec.Data,
            Templating = spec.Templating,
        };
        return engine.CreateConfigAsync(config, cancellation);
    }

    public Task RemoveAsync(EngineClient engine, string name, bool force, CancellationToken cancellation) =>
        this == Secret ? engine.RemoveSecretAsync(name, force, cancellation) : engine.RemoveConfigAsync(name, cancellation);

    private static SecretInspect AsSecret(ConfigInspect config) =>
        new()
        {
            ID = config.ID,
            CreatedAt = config.CreatedAt,
            UpdatedAt = config.UpdatedAt,
            Spec = new SecretSpec
            {
                Name = config.Spec?.Name,
                Labels = config.Spec?.Labels,
                Data = config.Spec?.Data,
                Templating = config.Spec?.Templating,
            },
        };
}
