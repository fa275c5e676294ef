using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Manager.Ui;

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
            var ui = await new UiControl(store).EnableAsync(spec.Port, spec.Names is null ? null : [.. spec.Names], context.RequestAborted);
            await access.WaitForUiAsync(ui.Port, context.RequestAborted);
            var managers = store
                .View.Nodes.Where(node => node is { Manager: not null, Status.Address.Length: > 0 })
                .OrderByDescending(node => node.Id == access.NodeId)
                .Select(node => node.Status.Address);
            var login = new UiLogin
            {
                Urls = [.. ui.Names.Concat(managers).Select(host => new UriBuilder(Uri.UriSchemeHttps, host, ui.Port).ToString())],
                Code = new UiTokens(ui.Key, time).NewCode(),
            };
            await context.WriteJsonAsync(login, SwarmJson.Default.UiLogin);
        });
        routes.MapPost("/ui/disable", async context =>
        {
            await new UiControl(access.Store).DisableAsync(context.RequestAborted);
            await context.SendEmptyAsync();
        });
    }
}
