using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Changes the states of containers, in memory and on disk.</summary>
/// <param name="ended">Cancelled when the daemon ends.</param>
internal sealed partial class ContainerStates(
    ContainerStore store,
    Model.ConditionBoard conditions,
    TimeProvider time,
    ILogger logger,
    CancellationToken ended
)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Sets the state of a container, from within its mailbox. A state that the disk refuses still counts, because it
    /// describes what has happened already. It is written once the disk accepts it.
    /// </summary>
    public void Save(Container container, ContainerState state)
    {
        if (!TryWrite(container, state) && !container.IsUnsaved)
        {
            container.IsUnsaved = true;
            _ = WriteLaterAsync(container);
        }

        container.State = state;
    }

    private bool TryWrite(Container container, ContainerState state)
    {
        try
        {
            store.Save(container.Id, state);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            StateNotSaved(e, container.Id);
            conditions.RaiseIncident(Model.Condition.OfWrite("the state of containers", e.Message));
            return false;
        }
    }

    private async Task WriteLaterAsync(Container container)
    {
        try
        {
            while (container.IsUnsaved)
            {
                await Task.Delay(RetryInterval, time, ended);
                await container.Mailbox.RunAsync(() =>
                {
                    container.IsUnsaved = !container.Removing && !TryWrite(container, container.State);
                    return Task.CompletedTask;
                });
            }
        }
        catch (OperationCanceledException)
        {
            // The next daemon recovers the state from the shims and their exit records.
        }
        catch (EngineException)
        {
            // The container was removed.
        }
    }
}
