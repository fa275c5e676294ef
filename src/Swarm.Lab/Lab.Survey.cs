using Swarm.Api.Client;
using Swarm.Lab.Members;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>A manager waits five seconds for an election.</summary>
    private static readonly TimeSpan ViewLimit = TimeSpan.FromSeconds(10);

    /// <summary>Asks each daemon about itself. The result has no clusters, so it never waits for a leader.</summary>
    /// <param name="patience">The time after which a daemon counts as silent.</param>
    public async Task<LabSurvey> AskDaemonsAsync(TimeSpan patience, CancellationToken cancellation)
    {
        var record = Record;
        return new LabSurvey(record, await Task.WhenAll(record.Nodes.Select(AskAsync)), []);

        async Task<NodeAnswer> AskAsync(NodeRecord node)
        {
            var machine = Machine(record, node);
            if (machine.Condition != NodeCondition.Running)
            {
                return new NodeAnswer(node.Name, null);
            }

            return await NodeAnswer.AskAsync(node.Name, machine.Paths, patience, Host.Time, cancellation);
        }
    }

    /// <summary>Asks each daemon about itself, and the managers about their nodes.</summary>
    public async Task<LabSurvey> SurveyAsync(CancellationToken cancellation)
    {
        var survey = await AskDaemonsAsync(NodeAnswer.Patience, cancellation);
        var searches =
            from answer in survey.Answers
            where answer.Swarm?.Cluster is not null && QuorumLoss.IsPossible(survey, answer.Voters)
            group answer.Name by string.Join(' ', answer.Voters.Order(StringComparer.Ordinal)) into managers
            select FindClusterAsync([.. managers], cancellation);

        // A recovery keeps the cluster's id, and voters differ while they change. So only the leader tells two clusters apart.
        var clusters =
            from part in (await Task.WhenAll(searches)).OfType<LabCluster>()
            group part by part.Nodes.FirstOrDefault(node => node.ManagerStatus?.Leader == true)?.ID into parts
            select new LabCluster(this, [.. parts.SelectMany(part => part.Managers)]) { Nodes = parts.First().Nodes };
        return survey with { Clusters = [.. clusters] };
    }

    /// <summary>Returns the nodes as seen by the first manager that answers, or an empty list if none does.</summary>
    public async Task<IReadOnlyList<NodeView>> ClusterViewAsync(CancellationToken cancellation) =>
        [.. (await SurveyAsync(cancellation)).Clusters.Take(1).SelectMany(cluster => cluster.Nodes).Select(NodeViews.Of)];

    /// <summary>Asks all managers at once, because one that is cut off answers only after seconds.</summary>
    private async Task<LabCluster?> FindClusterAsync(IReadOnlyList<string> managers, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(ViewLimit, Host.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        LabCluster? found = null;
        await Task.WhenAll(managers.Select(AskAsync));
        cancellation.ThrowIfCancellationRequested();
        return found;

        async Task AskAsync(string manager)
        {
            using var client = Connect(manager);
            try
            {
                var nodes = await client.NodesAsync(linked.Token);
                found ??= new LabCluster(this, [.. managers.OrderBy(other => other != manager)]) { Nodes = nodes };
                await linked.CancelAsync();
            }
            catch (Exception e) when (e is EngineUnreachableException or EngineClientException or OperationCanceledException)
            {
                // This manager has no leader, or another one was faster.
            }
        }
    }

    /// <summary>Waits until the managers that have just started have a leader, unless they are locked or there are none.</summary>
    /// <exception cref="LabException">They elect none.</exception>
    private async Task<LabSurvey> WaitForLeaderAsync(CancellationToken cancellation)
    {
        var start = Host.Time.GetTimestamp();
        while (true)
        {
            var survey = await SurveyAsync(cancellation);
            if (survey.Clusters.Count > 0 || survey.Locked.Count > 0 || survey.IsUnjoined)
            {
                return survey;
            }

            var isStarting = survey.Answers.Any(answer => answer.Swarm?.LocalNodeState == "pending");
            var mayElect = isStarting || survey.Answers.Any(answer => QuorumLoss.IsPossible(survey, answer.Voters));
            if (!mayElect || Host.Time.GetElapsedTime(start) > LabCluster.Limit)
            {
                throw new LabException($"the nodes are on, but {survey.WhyNoLeader()}");
            }

            await Task.Delay(LabCluster.PollInterval, Host.Time, cancellation);
        }
    }
}
