using System.Collections.Immutable;
using System.Net.Sockets;
using Swarm.Engine.Records;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Overlay;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Checks this machine, and its connections to other nodes.</summary>
/// <param name="runtime">Name or path of the OCI runtime.</param>
/// <param name="bridge">Name of the default bridge.</param>
/// <param name="trial">`null` if no daemon runs.</param>
public sealed class NodeCheckup(string dataRoot, string runtime, string bridge, TrialContainer? trial, TimeProvider time)
{
    /// <summary>Maximum time for connections and for nft.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan DiskInterval = TimeSpan.FromMilliseconds(250);

    public ConditionBoard Conditions { get; init; } = new(time);

    /// <summary>`null` if no daemon runs.</summary>
    public DataPathProbe? DataPath { get; init; }

    /// <inheritdoc cref="DataPath"/>
    public DiskUse? Use { get; init; }

    public ContainerLinkCheck? Links { get; init; }

    public Func<IEnumerable<Finding>> DisplacedLogs { get; init; } = () => [];

    public Func<IEnumerable<Finding>> EarlierPorts { get; init; } = () => [];

    /// <summary>Lists the node's containers, each with the id of its task if it has one.</summary>
    public Func<IEnumerable<(string? TaskId, ContainerState State)>> Containers { get; init; } = () => [];

    private bool HasFailedDisk => Conditions.Current.Any(condition => condition is { Topic: Condition.StorageTopic, IsWarning: false });

    public async Task<CheckupResponse> RunAsync(CheckupRequest request, CancellationToken cancellation)
    {
        var started = time.GetUtcNow();
        using var timeout = new CancellationTokenSource(Limit, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var connecting = Task.WhenAll(request.Peers.Select(peer => ConnectAsync(peer, limit.Token)));
        var port = PortTrial.RunAsync(request.TriedPort, time, limit.Token);
        var (small, large) = (ProbeAsync(isFullSize: false, cancellation), ProbeAsync(isFullSize: true, cancellation));
        var lossy = DataPath?.FindLossyAsync(cancellation) ?? Task.FromResult<ImmutableArray<string>?>(null);
        var machine = await Machine.ReadAsync(dataRoot, runtime, limit.Token);
        var tried = await TryContainerAsync(cancellation);
        var refused = request
            .Peers.Zip(await connecting, (peer, finding) => (peer.NodeId, Finding: finding))
            .Where(one => one.Finding is not null)
            .ToList();
        var findings = MachineChecks
            .Of(machine, PortsOf(request), bridge, request.DataPathSources)
            .Append(MachineChecks.Build(ProgramVersion.Current, machine.IsLabNode, started))
            .Concat(FirewallChecks.OfPublished(machine.Firewall ?? "", request.PublishedPorts, request.TargetPorts))
            .Concat(EarlierPorts())
            .Concat(Links?.Run() ?? [])
            .Concat(HasFailedDisk ? [] : DisplacedLogs())
            .Select(finding =>
                finding is { Topic: "disk", Level: not FindingLevel.Ok } ? Use?.Explain(finding, machine.Disk) ?? finding : finding
            )
            .ToList();

        // The disk's finding says more than its condition, and explains a trial that has failed for lack of space.
        var isFull = findings.Exists(finding => finding is { Topic: "disk", Level: FindingLevel.Failure });
        findings.AddRange(tried.Concat(Conditions.Current.Select(FindingOf)).Where(finding => !(isFull && IsAboutSpace(finding))));
        findings.AddRange(refused.Where(one => one.NodeId.Length == 0).Select(one => one.Finding!));
        if (refused.Count == 0 && !request.Peers.IsEmpty)
        {
            findings.Add(Finding.Ok("network", "connects to " + string.Join(", ", request.Peers.Select(peer => peer.Name))));
        }

        return new CheckupResponse
        {
            Version = ProgramVersion.Current.Text,
            Started = started,
            Findings = [.. findings],
            Unconnected = [.. refused.Select(one => one.NodeId)],
            Silent = await small,
            SilentAtFullSize = await large,
            Lossy = await lossy,
            TriedPort = await port,
            LiveTasks = TasksWhere(state => state.IsRunning),
            PausedTasks = TasksWhere(state => state.Status == Engine.Records.ContainerStatus.Paused),
            Finished = time.GetUtcNow(),
        };
    }

    private ImmutableArray<string> TasksWhere(Func<ContainerState, bool> matches) =>
        [.. Containers().Where(container => matches(container.State)).Select(container => container.TaskId).OfType<string>()];

    private static bool IsAboutSpace(Finding finding) =>
        finding.Text == DiskWatch.Full.Message
        || (finding.Topic == "container" && finding.Text.Contains("no space left", StringComparison.OrdinalIgnoreCase));

    /// <summary>A disk that hangs would hang the trial too. The trial then ends by itself when the disk returns.</summary>
    private async Task<IReadOnlyList<Finding>> TryContainerAsync(CancellationToken cancellation)
    {
        Task<IReadOnlyList<Finding>>? trying = null;
        while (trial is not null && !HasFailedDisk)
        {
            trying ??= Task.Run(() => trial.RunAsync(cancellation), cancellation);
            if (await Task.WhenAny(trying, Task.Delay(DiskInterval, time, cancellation)) == trying)
            {
                return await trying;
            }

            cancellation.ThrowIfCancellationRequested();
        }

        return [];
    }

    private Task<ImmutableArray<string>?> ProbeAsync(bool isFullSize, CancellationToken cancellation) =>
        DataPath?.FindSilentAsync(isFullSize, cancellation) ?? Task.FromResult<ImmutableArray<string>?>(null);

    private static List<string> PortsOf(CheckupRequest request) =>
        request.DataPathPort == 0 ? [] : [$"{request.DataPathPort}/udp", .. request.Ports];

    private static Finding FindingOf(Condition condition) =>
        condition.IsWarning
            ? Finding.Warning(condition.Topic, condition.Message, condition.Remedy)
            : Finding.Failure(condition.Topic, condition.Message, condition.Remedy);

    /// <summary>Returns `null` if the peer accepts a connection.</summary>
    private static async Task<Finding?> ConnectAsync(CheckupPeer peer, CancellationToken limit)
    {
        try
        {
            var address = new Uri("tcp://" + peer.Address);
            using var socket = await TcpDialer.ConnectAsync(address.IdnHost, address.Port, limit);
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or UriFormatException)
        {
            return Finding.Failure(
                "network",
                $"cannot connect to {peer.Name}: {(e is OperationCanceledException ? "no answer" : e.Message)}",
                $"let this node connect to {peer.Address} by TCP"
            );
        }
    }
}
