using System.Net;
using System.Text.Json;

namespace Swarm.Api.Client;

// The version of an object also rises when the cluster changes its status, which is no reason for a change of its spec to fail.
public sealed partial class EngineClient
{
    private const int MaxChangeAttempts = 10;

    /// <summary>Changes a node, and starts over with its current spec if its version has risen meanwhile.</summary>
    /// <returns>Whether the change made a difference.</returns>
    public async Task<bool> ChangeNodeAsync(
        string id,
        Func<Wire.NodeSpec, Wire.NodeSpec> change,
        CancellationToken cancellation,
        bool force = false
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var node = await NodeAsync(id, cancellation);
            var spec = change(node.Spec!);
            if (spec == node.Spec)
            {
                return false;
            }

            try
            {
                await UpdateNodeAsync(node.ID, node.Version!.Index, spec, force, cancellation);
                return true;
            }
            catch (EngineClientException error) when (error.Status == HttpStatusCode.Conflict && attempt < MaxChangeAttempts)
            {
                // The version is outdated.
            }
        }
    }

    /// <summary>Replaces the spec of a service, unless somebody else has done so since it was read.</summary>
    public Task<Wire.ServiceUpdateResponse> UpdateServiceAsync(
        Wire.Service read,
        Wire.ServiceSpec spec,
        CancellationToken cancellation,
        string? registryAuth = null
    ) => WhileSpecStaysAsync(read, version => UpdateServiceAsync(read.ID, version, spec, cancellation, registryAuth), cancellation);

    private static string SpecText(Wire.Service service) => JsonSerializer.Serialize(service.Spec!, Wire.SwarmJson.Default.ServiceSpec);

    private async Task<T> WhileSpecStaysAsync<T>(Wire.Service read, Func<ulong, Task<T>> send, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await send(read.Version!.Index);
            }
            catch (EngineClientException error) when (error.Status == HttpStatusCode.Conflict && attempt < MaxChangeAttempts)
            {
                var current = await ServiceAsync(read.ID, cancellation);
                if (current.Version!.Index == read.Version!.Index || SpecText(current) != SpecText(read))
                {
                    throw;
                }

                read = current;
            }
        }
    }
}
