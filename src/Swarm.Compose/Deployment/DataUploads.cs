using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Transport;
using Swarm.Contracts.Values;

namespace Swarm.Compose.Deployment;

/// <summary>Fills the volumes of a plan with the project's data.</summary>
internal sealed class DataUploads(EngineClient client, StackPlan plan, DeployOutput output)
{
    internal static string TextOf(DataUpload upload, long size) => $"{upload.Source} ({HumanUnits.Size(size)}) to volume {upload.Volume}";

    /// <summary>The data arrives before any service changes, so that no task can start without it.</summary>
    internal async Task SendAsync(StackCheck? check, Action<string, long, long> progress, CancellationToken cancellation)
    {
        var uploads = (plan.Project?.Uploads ?? []).ConvertAll(upload => (Data: upload, Tree: upload.Open(cancellation)));
        List<string> created = [];
        try
        {
            // Running tasks may have the volumes that exist, so those of one node switch together.
            foreach (
                var same in uploads
                    .OrderBy(upload => upload.Data.Replaces)
                    .GroupBy(upload => (upload.Data.Replaces, Node: NodeOf(upload.Data)))
            )
            {
                foreach (var (data, tree) in same)
                {
                    var query = new QueryString()
                        .Add("stack", plan.Stack.Name)
                        .Add("joins", data.Replaces && data != same.First().Data ? same.First().Data.Volume : null)
                        .Add("hold", data.Replaces && data != same.Last().Data);
                    output.Say($"Sending {TextOf(data, tree.Size)}");
                    await data.SendAsync(client, tree, query, same.Key.Node, sent => progress(data.Source, sent, tree.Size), cancellation);
                    created.AddRange(data.Replaces ? [] : [data.Volume]);
                }
            }
        }
        catch (ComposeException)
        {
            await TakeBackAsync(created, cancellation);
            throw;
        }

        string NodeOf(DataUpload upload)
        {
            if (check?.Nodes?.GetValueOrDefault(upload.Volume) is not [_, ..] node)
            {
                throw new ComposeException($"cannot send {upload.Source}: no node is ready and active");
            }

            return node;
        }
    }

    /// <summary>The next attempt would keep these volumes, beside others with data from a later moment.</summary>
    private async Task TakeBackAsync(List<string> volumes, CancellationToken cancellation)
    {
        foreach (var volume in volumes)
        {
            try
            {
                await client.RemoveClusterVolumeAsync(volume, new QueryString(), cancellation);
                output.Say($"Removing volume {volume}");
            }
            catch (EngineClientException e)
            {
                output.Warn($"could not remove volume {volume}, so the next deployment continues with it: {e.Message}");
            }
        }
    }
}
