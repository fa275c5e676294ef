using System.Runtime.CompilerServices;
using System.Text.Json;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Serves `service run`, and `cp` for services.</summary>
public sealed partial class EngineClient
{
    /// <summary>Runs a command with the settings of a service. Ending the enumeration stops it.</summary>
    /// <param name="auth">An X-Registry-Auth value for the request's image, or <c>null</c>.</param>
    public async IAsyncEnumerable<ServiceRunEvent> RunInServiceAsync(
        string service,
        ServiceRunRequest request,
        string? auth,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var body = Json(request, RunJson.Default.ServiceRunRequest);
        using var response = await SendAsync(HttpMethod.Post, $"/services/{ApiPath.Segment(service)}/run", body, cancellation, auth);
        await foreach (var line in LinesAsync(response, cancellation))
        {
            yield return JsonSerializer.Deserialize(line, RunJson.Default.ServiceRunEvent) ?? new();
        }
    }

    /// <param name="target">A task, SERVICE.SLOT, or a service.</param>
    public Task<RunningTask[]> RunningTasksAsync(string target, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Get, $"/tasks/{ApiPath.Segment(target)}/running", null, RunJson.Default.RunningTaskArray, cancellation);
}
