using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Files;

/// <summary>Removes the retired versions of each stack's secrets and configs when nothing needs them.</summary>
internal sealed class FileLoop : ControlLoop
{
    /// <summary>The stacks that have retired versions.</summary>
    private readonly HashSet<string> _stacks = new(StringComparer.Ordinal);

    internal override string Name => "stack files";

    protected override void Begin(StoreView view)
    {
        _stacks.UnionWith(FileRules.Kinds.SelectMany(kind => kind.All(view)).Where(FileRules.IsRetired).Select(FileRules.StackOf));
        Mark(_stacks);
    }

    internal override void Observe(StoreCommit commit)
    {
        var versions = commit.Changes.Select(change => change.New).OfType<IPayload>();
        _stacks.UnionWith(versions.Where(FileRules.IsRetired).Select(FileRules.StackOf));

        // A service of any stack may use a version.
        if (commit.Changes.Any(MayFreeAVersion))
        {
            Mark(_stacks);
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (!FileRules.Kinds.Any(kind => FileRules.Retired(view, kind, key).Any()))
        {
            _stacks.Remove(key);
            return;
        }

        // A batch has room for the record of one stack. Its commit marks the others again.
        var isAtRest = view.HasStack(key) && view.RunningDeploymentOf(key) is null;
        if (!isAtRest || !batch.IsEmpty || view.DeploymentsOf(key).LastOrDefault() is not { } last)
        {
            return;
        }

        var unused = FileRules.Kinds.SelectMany(kind => FileRules.Unused(view, kind, key)).ToList();
        if (unused.Count > 0 && batch.HasRoom(2))
        {
            // The next deployment writes this record too, so it cannot be recorded with a version that goes at the same time.
            batch.Update(last);
            foreach (var version in unused.Take(batch.Room))
            {
                batch.Delete(version);
            }
        }
    }

    private static bool MayFreeAVersion(StoreChange change) =>
        change.Object switch
        {
            SwarmTask task => change.New is null || task.Status.State > TaskState.Running,
            Service or Deployment or IPayload => true,
            _ => false,
        };
}
