using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>Deploys as Docker's client does: with one request for each service, without a record, and on any engine.</summary>
/// <param name="before">The stack's present services.</param>
internal sealed class DockerDeployment(EngineClient client, StackPlan plan, IReadOnlyList<Service> before, DeployOutput output)
{
    /// <summary>Makes a job run again if its spec or its built image has changed, unless it runs by a schedule.</summary>
    /// <param name="built">The id of its image, if the stack builds that.</param>
    internal static ServiceSpec WithJobDigest(ServiceSpec spec, Service? existing, string built)
    {
        if (spec.Mode is not ({ ReplicatedJob: not null } or { GlobalJob: not null }) || spec.Labels!.ContainsKey(Model.CronLabel.Name))
        {
            return spec;
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(spec, SwarmJson.Default.ServiceSpec);
        var digest = Convert.ToHexStringLower(SHA256.HashData([.. json, .. Encoding.UTF8.GetBytes(built)]));
        var changed = existing is not null && existing.Spec?.Labels?.GetValueOrDefault(StackLabels.Spec) != digest;
        return spec with
        {
            Labels = new Dictionary<string, string?>(spec.Labels!) { [StackLabels.Spec] = digest },
            TaskTemplate = changed
                ? spec.TaskTemplate! with
                {
                    ForceUpdate = (existing!.Spec!.TaskTemplate?.ForceUpdate ?? 0) + 1,
                }
                : spec.TaskTemplate,
        };
    }

    /// <summary>Leaves a job its digest in a recorded deployment, where the managers decide whether it runs.</summary>
    internal static ServiceSpec WithDigestOf(Service? existing, ServiceSpec spec) =>
        existing?.Spec?.Labels?.GetValueOrDefault(StackLabels.Spec) is { } digest
            ? spec with
            {
                Labels = new Dictionary<string, string?>(spec.Labels!) { [StackLabels.Spec] = digest },
            }
            : spec;

    internal async Task<DeployResult> RunAsync(DeployedService[] services, CancellationToken cancellation)
    {
        // Another service may take over the ports of one that is pruned.
        foreach (var service in plan.Removed)
        {
            output.SayRemoval(service);
            await client.RemoveServiceAsync(service.ID, cancellation);
        }

        List<string> ids = [];
        foreach (var service in services)
        {
            var name = service.Spec!.Name!;
            var existing = before.FirstOrDefault(one => one.Spec?.Name == name);
            output.SayChange(name, existing);
            var (id, warnings) = await ApplyAsync(service, existing, cancellation);
            ids.Add(id);
            warnings?.ToList().ForEach(warning => output.Warn($"{name}: {warning}"));
        }

        var specs = (await client.ServicesAsync(cancellation))
            .SelectMany(one => new[] { one.Spec, one.RollbackSpec ?? one.PreviousSpec })
            .ToList();
        var data = plan.Secrets.HasArchives ? await client.TryDataAsync(cancellation) : null;
        await RemoveUnusedAsync(plan.Secrets, specs, data, id => client.RemoveSecretAsync(id, cancellation));
        await RemoveUnusedAsync(plan.Configs, specs, data: null, id => client.RemoveConfigAsync(id, cancellation));
        return new(null, before, ids);
    }

    /// <summary>Creates or updates a service, and returns its id and the engine's warnings.</summary>
    private async Task<(string Id, IReadOnlyList<string>? Warnings)> ApplyAsync(
        DeployedService service,
        Service? existing,
        CancellationToken cancellation
    )
    {
        if (existing is null)
        {
            var created = await client.CreateServiceAsync(service.Spec!, cancellation, service.RegistryAuth);
            return (created.ID, created.Warnings);
        }

        return (existing.ID, (await client.UpdateServiceAsync(existing, service.Spec!, cancellation, service.RegistryAuth)).Warnings);
    }

    private async Task RemoveUnusedAsync(FilePlan files, List<ServiceSpec?> specs, DataList? data, Func<string, Task> remove)
    {
        foreach (var file in files.Unused(specs, data, plan.Prunes))
        {
            try
            {
                await remove(file.Id);
                output.Say($"Removing {files.Kind} {file.Name}");
            }
            catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
            {
                // The leader or another client has removed it first.
            }
            catch (EngineClientException e)
            {
                output.Warn($"could not remove {files.Kind} {file.Name}: {e.Message}");
            }
        }
    }
}
