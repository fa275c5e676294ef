using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Features.Sites;
using Swarm.Model;

namespace Swarm.Api.Sites;

/// <summary>/proxy, an extension of Docker's API: the sites, certificates and settings of the HTTP proxy.</summary>
public static class ProxyEndpoints
{
    public static ProxyAddress[] AddressesOf(Store.StoreView view, DateTimeOffset now) =>
        [.. SiteStatus.Of(view, now).Select(status => Describe(status, view))];

    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, TimeProvider time)
    {
        routes.MapGet("/proxy", async context =>
        {
            var view = await access.ReadAsync(context.RequestAborted);
            var info = new ProxyInfo
            {
                Spec = Describe(view.Cluster?.Proxy ?? new ClusterProxy()),
                Addresses = AddressesOf(view, time.GetUtcNow()),
                LimitsAccess = true,
                Floating = [.. (await access.Tasks.Floating.StatusAsync(view, context.RequestAborted)).Select(Describe)],
            };
            await context.WriteJsonAsync(info, SwarmJson.Default.ProxyInfo);
        });
        routes.MapPost("/proxy/update", async context =>
        {
            var spec = await context.ReadJsonAsync(SwarmJson.Default.ProxySpec)
                ?? throw EngineException.BadRequest("the settings are missing");
            var floating = spec.FloatingAddresses is { } texts
                ? await access.Tasks.Floating.CheckAsync(texts, context.RequestAborted)
                : null;
            await new ProxyControl(access.Store, time).UpdateAsync(Read(spec), floating, spec.TrustedProxies, context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapPost("/proxy/certificates/{host}/renew", async context =>
        {
            await new ProxyControl(access.Store, time).RenewAsync(context.RouteString("host").ToLowerInvariant(), context.RequestAborted);
            await context.SendEmptyAsync();
        });
    }

    private static ClusterProxy Read(ProxySpec spec) =>
        new()
        {
            HttpPort = spec.HttpPort,
            HttpsPort = spec.HttpsPort,
            AcmeDirectory = spec.AcmeDirectory,
            AcmeEmail = spec.AcmeEmail,
            AcmeRoots = spec.AcmeRoots,
            AcmeBinding = spec.AcmeEabKey is { } key ? new AcmeBinding { KeyId = spec.AcmeEabId ?? "", Key = key } : null,
        };

    private static ProxySpec Describe(ClusterProxy settings) =>
        new()
        {
            HttpPort = settings.HttpPort,
            HttpsPort = settings.HttpsPort,
            AcmeDirectory = settings.AcmeDirectory,
            AcmeEmail = settings.AcmeEmail,
            AcmeRoots = settings.AcmeRoots,
            AcmeEabId = settings.AcmeBinding?.KeyId ?? "",
            FloatingAddresses = settings.FloatingAddresses,
            TrustedProxies = settings.TrustedProxies,
        };

    private static ProxyFloatingAddress Describe(FloatingStatus status) =>
        new()
        {
            Address = status.Address,
            Holders = status.Holders,
            Standbys = status.Standbys,
            Problem = status.Problem,
        };

    private static ProxyAddress Describe(SiteStatus status, Store.StoreView view) =>
        new()
        {
            Url = status.Address.ToString(),
            Service = status.Site.ServiceName,
            RedirectsTo = status.IsRedirect ? status.Site.Addresses[0].ToString() : null,
            Tasks = status.Tasks,
            Issuer = status.Issuer,
            Expires = status.Expires,
            NextRequest = status.NextRequest,
            Allowed = status.Site.Guard is { Allowed: [_, ..] allowed } ? allowed : null,
            Users = status.Site.Guard is { UsersSecret: [_, ..] secret } ? secret : null,
            ClosedBecause = AccessRules.ProblemOfUsers(view, view.Services.Find(status.Site.ServiceId)!.Spec),
            Problem = status.Problem,
        };
}
