using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Loops;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Puts the result of a round into one transaction.</summary>
internal static class DeploymentWrites
{
    internal static void Add(Draft result, ChangeBatch batch)
    {
        if (result.Successor is { } rollback)
        {
            Succession.Begin(result.View, batch.Transaction, rollback, stopsJobs: false);
            return;
        }

        if (!result.HasChanges || !batch.HasRoom(result.Writes.Count + 1))
        {
            return;
        }

        // The record is always written, so that no step is taken for a deployment that was superseded meanwhile.
        batch.Update(result.Deployment);
        foreach (var record in result.Writes)
        {
            if (result.View.Find(record.Table, record.Id) is null)
            {
                batch.Create(record);
            }
            else
            {
                batch.Update(record);
            }
        }
    }
}
