using Swarm.Api.Http;
using Swarm.Api.Networks;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;

namespace Swarm.Api.Containers;

/// <summary>
/// Adapts requests and responses for clients that use an older version of the API, and applies the defaults of that version.
/// </summary>
internal static class LegacyClients
{
    private static readonly ApiVersion FirstWithPrivateIpc = new(1, 40),
        FirstWithCgroupNamespaces = new(1, 41),
        FirstWithStartInterval = new(1, 44),
        FirstWithRecursiveReadOnly = new(1, 44),
        FirstWithSeveralNetworks = new(1, 44),
        FirstWithNames = new(1, 45),
        FirstWithListedAnnotations = new(1, 46);

    public static ContainerCreateRequest Adapt(ContainerCreateRequest request, ApiVersion version)
    {
        if (version < FirstWithSeveralNetworks && request.NetworkingConfig?.EndpointsConfig is { Count: > 1 } networks)
        {
            throw EngineException.BadRequest(
                $"Container cannot be created with multiple network endpoints: {string.Join(", ", networks.Keys)}"
            );
        }

        if (
            version < FirstWithSeveralNetworks
            && !string.IsNullOrEmpty(request.MacAddress)
            && request.HostConfig?.NetworkMode is { } mode
            && (mode is "host" or "none" || mode.StartsWith("container:", StringComparison.Ordinal))
        )
        {
            throw EngineException.BadRequest("conflicting options: mac-address and the network mode");
        }

        if (version < FirstWithSeveralNetworks && request.NetworkingConfig?.EndpointsConfig?.SingleOrDefault() is { Key: { } network } only)
        {
            // Old clients set one address for the container. It moves to the only endpoint, whatever its network is called.
            var endpoint = (only.Value ?? new EndpointSettings()) with { MacAddress = request.MacAddress };
            request = request with
            {
                MacAddress = null,
                NetworkingConfig = new NetworkingConfig { EndpointsConfig = new() { [network] = endpoint } },
            };
        }

        var host = Adapt(request.HostConfig ?? new HostConfig(), version);
        if (version < FirstWithPrivateIpc && string.IsNullOrEmpty(host.IpcMode))
        {
            host = host with { IpcMode = "shareable" };
        }

        if (version < FirstWithCgroupNamespaces && string.IsNullOrEmpty(host.CgroupnsMode))
        {
            host = host with { CgroupnsMode = "host" };
        }

        if (version < FirstWithRecursiveReadOnly && host.Mounts is { } mounts)
        {
            host = host with { Mounts = [.. mounts.Select(WithNonRecursiveReadOnly)] };
        }

        var check =
            version < FirstWithStartInterval && request.Healthcheck is { } health
                ? health with
                {
                    StartInterval = null,
                }
                : request.Healthcheck;
        return request with { HostConfig = host, Healthcheck = check };
    }

    private static MountRequest WithNonRecursiveReadOnly(MountRequest mount) =>
        mount is { Type: "bind", ReadOnly: true }
            ? mount with
            {
                BindOptions = (mount.BindOptions ?? new BindOptions()) with { ReadOnlyNonRecursive = true },
            }
            : mount;

    /// <summary>Before 1.45, the aliases of a container include its short id and its hostname.</summary>
    public static ContainerInspect Adapt(ContainerInspect response, ApiVersion version)
    {
        if (version >= FirstWithNames)
        {
            return response;
        }

        var networks = response.NetworkSettings.Networks.ToDictionary(
            pair => pair.Key,
            pair =>
                NetworkEndpoints.Predefined.Contains(pair.Key)
                    ? pair.Value
                    : pair.Value with
                    {
                        Aliases =
                        [
                            .. (pair.Value.Aliases ?? [])
                                .Append(response.Id[..12])
                                .Append(response.Config.Hostname ?? "")
                                .Where(name => name.Length > 0)
                                .Distinct(),
                        ],
                    }
        );
        return response with { NetworkSettings = response.NetworkSettings with { Networks = networks } };
    }

    /// <summary>Before 1.46, container lists have no annotations.</summary>
    public static IReadOnlyList<ContainerSummary> Adapt(IReadOnlyList<ContainerSummary> response, ApiVersion version) =>
        version >= FirstWithListedAnnotations
            ? response
            : [.. response.Select(summary => summary with { HostConfig = summary.HostConfig with { Annotations = null } })];

    /// <summary>Adapts the host configuration of a create or update request.</summary>
    public static HostConfig Adapt(HostConfig host, ApiVersion version) =>
        version < FirstWithPrivateIpc ? host with { PidsLimit = null } : host;
}
