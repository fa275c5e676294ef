using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab.Members;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>Adds a node to the running cluster and returns its name. In a lab without a cluster, it joins none.</summary>
    /// <exception cref="LabException">
    /// The cluster has no leader, or the node does not join. Its machine then stays only if the cluster may still count on it.
    /// </exception>
    public Task<string> AddAsync(LabRole role, LabOptions options, LabProgress progress, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                LabOptions.CheckDisks(record.DiskBytes, record.Nodes.Length + 1);
                var survey = await SurveyAsync(cancellation);
                var cluster = survey.IsUnjoined ? null : survey.OnlyCluster();
                var node = NewNode(record, role) with { Size = options.Size?.Checked() };
                record = record with { Nodes = record.Nodes.Add(node) };
                _store.Save(record);
                try
                {
                    record = await ApplyAsync(record.With(Machine(record, node).SwitchOn()));
                    await Machine(record, record.Node(node.Name)).WaitListeningAsync(cancellation);
                    await AdmitAsync(node.Name, role, cluster, options.Busybox, progress, cancellation);
                    return node.Name;
                }
                catch (Exception)
                {
                    await TakeBackAsync(node.Name, mayHaveJoined: cluster is not null, progress);
                    throw;
                }
            },
            cancellation
        );

    /// <summary>
    /// Removes a node from the cluster and deletes it. With <paramref name="force"/>, the node is deleted even if
    /// removing it from the cluster fails.
    /// </summary>
    public Task RemoveAsync(string name, bool force, CancellationToken cancellation) =>
        RemoveAsync(name, force, static () => Task.CompletedTask, cancellation);

    /// <inheritdoc cref="RemoveAsync(string, bool, CancellationToken)"/>
    /// <param name="beforeForcing">Is called if the removal from the cluster has failed, while the node is still there.</param>
    public Task RemoveAsync(string name, bool force, Func<Task> beforeForcing, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                var node = record.Node(name);
                try
                {
                    await ReleaseAsync(name, cancellation);
                }
                catch (Exception e) when (force && e is LabException or EngineClientException or EngineUnreachableException)
                {
                    // The cluster keeps the record, which `lab status` reports.
                    await beforeForcing();
                }

                await DeleteAsync(record, node);
            },
            cancellation
        );

    /// <summary>
    /// Joins a node that is in no cluster, such as a wiped one, and switches it on for that. It takes over the role and the labels of the
    /// record that it has left behind, which is removed. Without such a record, it gets the role with which it was created.
    /// </summary>
    /// <param name="busybox">As in <see cref="LabOptions.Busybox"/>.</param>
    /// <exception cref="LabException">The cluster has no leader, or the node is locked or in another cluster.</exception>
    public Task RejoinAsync(string node, string? busybox, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                if (Machine(record, record.Node(node)) is { Condition: NodeCondition.Off or NodeCondition.DaemonDown })
                {
                    record = await StartDaemonsAsync(record, [node], binary: null, cancellation);
                    await Machine(record, record.Node(node)).WaitListeningAsync(cancellation);
                }

                var survey = await SurveyAsync(cancellation);
                var (cluster, answer) = (survey.OnlyCluster(), survey.AnswerOf(node));
                if (!answer.IsInNoCluster && (answer.Id is null || survey.MemberOf(node) is null))
                {
                    var step = answer.Swarm is null ? $"swarm lab resume {node}" : $"swarm lab shell {node} swarm leave --force";
                    throw new LabException($"{node} cannot join ({survey.StandingOf(node)}): first run '{step}'");
                }

                // The old record goes last, so that the command can be repeated after an interruption.
                var old = survey.RecordsOf(node).Select(one => one.Node).Where(one => one.ID != answer.Id).ToList();
                var role = RoleOf(old.LastOrDefault()) ?? record.Node(node).Role;
                var id = answer.Id ?? await AdmitAsync(node, role, cluster, busybox, static _ => { }, cancellation);
                foreach (var former in old)
                {
                    await cluster.AskAsync(
                        client => client.ChangeNodeAsync(id!, spec => WithLabels(spec, former), cancellation),
                        cancellation
                    );
                    await cluster.DemoteAsync(former.ID, cancellation);
                    await cluster.RemoveAsync(former.ID, cancellation);
                }
            },
            cancellation
        );

    private static LabRole? RoleOf(Node? node) => Enum.TryParse<LabRole>(node?.Spec?.Role, ignoreCase: true, out var role) ? role : null;

    private static NodeSpec WithLabels(NodeSpec spec, Node former)
    {
        var labels = new[] { spec.Labels, former.Spec?.Labels }.SelectMany(some => some?.AsEnumerable() ?? []);
        return spec with { Labels = labels.DistinctBy(label => label.Key).ToDictionary() };
    }

    /// <summary>Gives a running node its image, and joins it. Returns its id when it is ready, or <c>null</c> without a cluster.</summary>
    private async Task<string?> AdmitAsync(
        string name,
        LabRole role,
        LabCluster? cluster,
        string? busybox,
        LabProgress progress,
        CancellationToken cancellation
    )
    {
        var formation = new ClusterFormation(this, Record, progress);
        await formation.LoadImageAsync(name, busybox, cancellation);
        if (cluster is null)
        {
            progress($"{name, -5} is in no cluster, like the other nodes");
            return null;
        }

        // A join that was cancelled could still give the node a vote after the lab has looked for one.
        var id = await formation.JoinAsync(name, role, cluster, CancellationToken.None);
        await cluster.WaitReadyAsync(new Dictionary<string, string> { [name] = id }, cancellation);
        return id;
    }

    /// <summary>Undoes a failed addition.</summary>
    private async Task TakeBackAsync(string name, bool mayHaveJoined, LabProgress progress)
    {
        try
        {
            if (mayHaveJoined)
            {
                await ReleaseAsync(name, CancellationToken.None);
            }

            await DeleteAsync(Record, Record.Node(name));
        }
        catch (Exception e) when (e is LabException or EngineClientException or EngineUnreachableException)
        {
            progress($"{name} stays, because the cluster may count on it ({e.Message}): remove it with 'swarm lab rm {name}'");
        }
    }

    /// <summary>Removes all records of a machine from the cluster, with their votes.</summary>
    /// <exception cref="LabException">A cluster that may have such a record does not answer.</exception>
    private async Task ReleaseAsync(string name, CancellationToken cancellation)
    {
        var survey = await SurveyAsync(cancellation);
        var answer = survey.AnswerOf(name);
        var isOutside = answer.IsInNoCluster && survey.SeemsUnjoined;
        var isUnanswered = survey.Clusters.Count == 0 || survey.StandingOf(name) == "no quorum";
        if (isUnanswered && !isOutside)
        {
            throw new LabException($"cannot remove {name} from its cluster: {survey.WhyNoLeader()}");
        }

        var records = survey.RecordsOf(name);
        foreach (var (cluster, node) in records)
        {
            await cluster.DemoteAsync(node.ID, cancellation);
        }

        if (answer.Id is not null)
        {
            using var own = Connect(name);
            await own.LeaveSwarmAsync(force: true, cancellation);
        }

        foreach (var (cluster, node) in records)
        {
            await cluster.RemoveAsync(node.ID, cancellation);
        }
    }

    private async Task DeleteAsync(LabRecord record, NodeRecord node)
    {
        Machine(record, node).Destroy();
        await ApplyAsync(record.Without(node));
    }
}
