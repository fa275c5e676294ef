using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Containers;

namespace Swarm.Cli.Services;

/// <summary>The flags for a service's networks. A spec has their ids, so the engine is asked for each name.</summary>
internal sealed class ServiceNetworks(FlagSet flags, bool isUpdate)
{
    private readonly Flag<IReadOnlyList<string>> _added = flags.List(
        isUpdate ? "network-add" : "network",
        null,
        "Attach the service to a network",
        "network",
        text => Parse(text)
    );
    private readonly Flag<IReadOnlyList<string>>? _removed = isUpdate
        ? flags.List("network-rm", null, "Detach the service from a network")
        : null;

    /// <exception cref="EngineClientException">A network does not exist.</exception>
    /// <exception cref="CommandException">The service is attached to a network that is added.</exception>
    public async Task<ServiceSpec> ApplyAsync(EngineClient engine, ServiceSpec spec, CancellationToken cancellation)
    {
        if (!_added.IsSet && _removed?.IsSet != true)
        {
            return spec;
        }

        // Services of clients before API 1.25 have their networks outside the task's template.
        var attached = (spec.TaskTemplate?.Networks is { Count: > 0 } networks ? networks : spec.Networks)?.ToList() ?? [];
        foreach (var name in _removed?.Value ?? [])
        {
            var network = await engine.NetworkAsync(name, "swarm", cancellation);
            attached.RemoveAll(attachment => IsOn(attachment, network));
        }

        foreach (var added in _added.Value.Distinct().Select(Parse))
        {
            var network = await engine.NetworkAsync(added.Target!, "swarm", cancellation);
            if (attached.Exists(attachment => IsOn(attachment, network)))
            {
                throw new CommandException($"service is already attached to network {added.Target}");
            }

            attached.Add(added with { Target = network.Id });
        }

        return (spec with { Networks = null }).Task(task => task with { Networks = attached });
    }

    /// <summary>A spec names predefined networks, such as host, by their names.</summary>
    private static bool IsOn(NetworkAttachmentConfig attachment, NetworkResource network) =>
        attachment.Target == network.Id || attachment.Target == network.Name;

    /// <exception cref="FormatException">A field is unknown, or belongs to a single container.</exception>
    private static NetworkAttachmentConfig Parse(string text)
    {
        var (name, settings) = NetworkOption.Parse(text);
        Checks.Require(
            settings is { IPAMConfig: null, MacAddress: null, GwPriority: null },
            "the networks of a service take only name, alias and driver-opt"
        );
        return new NetworkAttachmentConfig
        {
            Target = name,
            Aliases = settings.Aliases,
            DriverOpts = settings.DriverOpts?.ToDictionary(option => option.Key, string? (option) => option.Value),
        };
    }
}
