using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Operations.Ui;
using Swarm.Security.Keys;

namespace Swarm.Api.Ui;

/// <summary>/ui, an extension of Docker's API: switches the managers' web page on and off.</summary>
internal static class UiEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, TimeProvider time)
    {
        routes.MapPost("/ui/enable", async context =>
        {
            var spec = await context.ReadJsonAsync(SwarmJson.Default.UiSpec) ?? new UiSpec();
            var store = access.Store;
            var addresses = spec.Addresses is { } given ? AddressesOf(given) : null;
            var ui = await new UiControl(store).EnableAsync(spec.Port, spec.Names?.ToImmutableArray(), addresses, context.RequestAborted);
            await access.WaitForUiAsync(ui, context.RequestAborted);
            var managers = store
                .View.Nodes.Where(node => node is { Manager: not null, Status.Address.Length: > 0 })
                .OrderByDescending(node => node.Id == access.NodeId)
                .Select(node => node.Status.Address);
            var hosts = ui.Names.Concat(ui.Addresses.IsEmpty ? managers : ui.Addresses);
            var tokens = new UiTokens(SigningKey.Of(store.View.Cluster!, ui.Key), time);
            var login = new UiLogin
            {
                Urls = [.. hosts.Select(host => new UriBuilder(Uri.UriSchemeHttps, host, ui.Port).ToString())],
                Code = (spec.ReadOnly == true ? tokens.ForReaders() : tokens).NewCode(),
                ReadOnly = spec.ReadOnly == true,
            };
            await context.WriteJsonAsync(login, SwarmJson.Default.UiLogin);
        });
        routes.MapPost("/ui/disable", async context =>
        {
            await new UiControl(access.Store).DisableAsync(context.RequestAborted);
            await context.SendEmptyAsync();
        });
    }

    /// <summary>Returns no address if one stands for all.</summary>
    private static List<IPAddress> AddressesOf(IReadOnlyList<string> texts)
    {
        var addresses = texts.Select(Parse).Distinct().ToList();
        if (addresses.Count == 0 || addresses.Contains(IPAddress.Any) || addresses.Contains(IPAddress.IPv6Any))
        {
            return [];
        }

        var own = NetworkInterface.GetAllNetworkInterfaces().SelectMany(link => link.GetIPProperties().UnicastAddresses);
        if (!addresses.Exists(IPAddress.IsLoopback) && !own.Any(one => addresses.Contains(one.Address)))
        {
            throw EngineException.BadRequest($"this manager has none of the addresses {string.Join(", ", addresses)}");
        }

        return addresses;
    }

    private static IPAddress Parse(string text)
    {
        if (!IPAddress.TryParse(text, out var address))
        {
            throw EngineException.BadRequest($"\"{text}\" is no IP address: use one of a manager, 127.0.0.1, or 0.0.0.0 for all");
        }

        return address;
    }
}
