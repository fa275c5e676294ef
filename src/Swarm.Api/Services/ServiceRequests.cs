using Microsoft.AspNetCore.Http;
using Swarm.Api.Audit;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Wire;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Sites;

namespace Swarm.Api.Services;

/// <summary>Creates and updates services for a client. A dry run takes the same steps, with an access to a copy of the state.</summary>
internal sealed class ServiceRequests(HttpContext context, ManagerAccess access, INetworkCatalog networks)
{
    internal async Task<ServiceCreateResponse> CreateAsync(ServiceSpec spec)
    {
        var control = NewControl();
        var (complete, warnings) = await CompleteAsync(spec, before: null);
        var created = await control.CreateAsync(complete, context.RequestAborted);
        return new ServiceCreateResponse { ID = created.Id, Warnings = warnings };
    }

    /// <summary>Returns the warnings, or <c>null</c> if there are none.</summary>
    /// <param name="fromPrevious">Whether missing registry credentials are those of the previous spec.</param>
    internal async Task<string[]?> UpdateAsync(string id, long version, ServiceSpec spec, bool fromPrevious)
    {
        // Asking for the store after the commit would report a refusal if this manager has been demoted meanwhile.
        var (control, store) = (NewControl(), access.Store);
        var services = store.View.Services;
        var before = services.Find(id) ?? services.FindByName(id);
        var (complete, warnings) = await CompleteAsync(spec, before?.Spec);
        await control.UpdateAsync(id, version, complete, context.RequestAborted, fromPrevious);
        if (before is not null && SiteConsent.Warnings(store.View, before.Id) is { Count: > 0 } lacking)
        {
            return [.. warnings ?? [], .. lacking];
        }

        return warnings;
    }

    private ServiceControl NewControl() =>
        access.ServicesWith(name => NetworkEndpoints.FindName(networks, name)).For(ApiClient.Describe(context).Who);

    private Task<(Model.ServiceSpec, string[]?)> CompleteAsync(ServiceSpec spec, Model.ServiceSpec? before)
    {
        // The registry credentials are passed to the nodes that pull the image.
        var auth = context.Request.Headers["X-Registry-Auth"].ToString();
        return ServiceEndpoints.CompleteAsync(ServiceSpecReader.Read(spec, networks), before, auth, access, context.RequestAborted);
    }
}
