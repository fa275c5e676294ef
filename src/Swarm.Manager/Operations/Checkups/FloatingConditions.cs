using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Reports floating addresses that do not work, or would not survive the loss of a node. Runs on the leader.</summary>
internal sealed class FloatingConditions(IObjectStore store, FloatingControl control, ConditionBoard conditions, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    public async Task RunAsync(CancellationToken leading)
    {
        var section = conditions.OpenSection();
        try
        {
            IReadOnlyList<FloatingStatus> before = [];
            while (true)
            {
                await time.NextPollAsync(Interval, leading);
                var now = await control.StatusAsync(store.View, leading);
                section.Replace(FloatingStatus.Topic, Lasting(before, now));
                before = now;
            }
        }
        finally
        {
            section.Close();
        }
    }

    /// <summary>A single look may fall into a handover, and see two holders or none.</summary>
    internal static IEnumerable<Condition> Lasting(IReadOnlyList<FloatingStatus> before, IReadOnlyList<FloatingStatus> now) =>
        from status in now
        where status.Problem.Length > 0 && before.Any(old => old.Address == status.Address && old.Problem.Length > 0)
        let finding = status.Finding
        select finding.Level == FindingLevel.Failure
            ? Condition.Failure(FloatingStatus.Topic, status.Address, finding.Text, finding.Advice)
            : Condition.Warning(FloatingStatus.Topic, status.Address, finding.Text, finding.Advice);
}
