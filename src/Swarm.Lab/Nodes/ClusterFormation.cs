using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Images;
using Swarm.Lab.Network;
using Swarm.Lab.State;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Lab.Nodes;

/// <summary>Forms a cluster from a lab's daemons through the public API.</summary>
internal sealed class ClusterFormation(Lab lab, LabRecord record, LabProgress progress)
{
    /// <summary>Default port of `docker swarm init`.</summary>
    public const int Port = 2377;
    public const string Image = "busybox:latest";

    /// <summary>
    /// Time within which all nodes must be ready. A cluster that takes longer will not recover without help.
    /// </summary>
    private static readonly TimeSpan ReadyLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>All nodes share this machine's CPUs. With more joins at once, the manager answers none of them in time.</summary>
    private static readonly int ConcurrentJoins = 4 * Environment.ProcessorCount;
    private const int MaxJoinAttempts = 3;

    /// <summary>How long to wait for a leader. Managers that compete with starting nodes for the CPUs may hold an election.</summary>
    public TimeSpan Patience { get; init; }

    public async Task LoadImageAsync(string node, string? busybox, CancellationToken cancellation)
    {
        if (busybox is null)
        {
            return;
        }

        await LoadArchiveAsync(node, ArchiveOf(busybox), cancellation);
    }

    /// <summary>Loads the image on all nodes, and starts a container on one. They share the kernel, the runtime and the disk.</summary>
    /// <exception cref="LabException">The container does not start.</exception>
    public async Task LoadAndTryImageAsync(string? busybox, CancellationToken cancellation)
    {
        if (busybox is null)
        {
            return;
        }

        var archive = ArchiveOf(busybox);
        await Task.WhenAll(record.Nodes.Select(node => LoadArchiveAsync(node.Name, archive, cancellation)));
        using var client = lab.Connect(record.Nodes[^1].Name);
        var request = new ContainerCreateRequest
        {
            Image = Image,
            Cmd = ["sleep", "600"],
            HostConfig = new HostConfig { NetworkMode = "none" },
        };
        try
        {
            var trial = await client.CreateContainerAsync("swarm-lab-trial", request, cancellation);
            await client.StartContainerAsync(trial.Id, cancellation);
            await client.RemoveContainerAsync(trial.Id, force: true, cancellation);
        }
        catch (EngineClientException e)
        {
            throw new LabException($"containers do not run on this machine: {e.Message}", e);
        }
    }

    /// <summary>
    /// Creates the cluster on the first manager. The other managers join one after another, the workers several at a time.
    /// </summary>
    public async Task FormAsync(CancellationToken cancellation)
    {
        var first = record.Nodes[0];
        using (var client = lab.Connect(first.Name))
        {
            await client.InitSwarmAsync(
                new InitRequest { ListenAddr = $"0.0.0.0:{Port}", AdvertiseAddr = AdvertiseAddress(first) },
                cancellation
            );
        }

        progress($"{first.Name, -5} created the cluster");
        var workers = Parallel.ForEachAsync(
            record.Nodes.Where(node => node.Role == LabRole.Worker),
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentJoins, CancellationToken = cancellation },
            async (worker, token) => await JoinAsync(worker.Name, [first.Name], token)
        );
        foreach (var manager in record.Nodes.Skip(1).Where(n => n.Role == LabRole.Manager))
        {
            await JoinAsync(manager.Name, [first.Name], cancellation);
        }

        await workers;
    }

    /// <param name="through">
    /// Nodes to join through. The first manager among them that answers provides the join token.
    /// </param>
    public async Task JoinAsync(string name, IReadOnlyList<string> through, CancellationToken cancellation)
    {
        var node = record.Node(name);
        var (tokens, _) = await AskManagerAsync(through.Where(n => n != name), c => c.InspectSwarmAsync(cancellation), cancellation);
        var request = new JoinRequest
        {
            ListenAddr = $"0.0.0.0:{Port}",
            AdvertiseAddr = AdvertiseAddress(node),
            RemoteAddrs =
            [
                .. through.Where(n => n != name && record.Node(n).Role == LabRole.Manager).Select(n => AdvertiseAddress(record.Node(n))),
            ],
            JoinToken = node.Role == LabRole.Manager ? tokens.JoinTokens!.Manager : tokens.JoinTokens!.Worker,
        };
        using var client = lab.Connect(name);
        await RetryWhileUnavailableAsync(
            () => client.JoinSwarmAsync(request, cancellation),
            reason => progress($"{name, -5} tries to join again: {reason}")
        );
        progress($"{name, -5} joined as {node.Role.ToString().ToLowerInvariant()}");
    }

    /// <summary>Repeats a join that reached no manager in time. The node keeps nothing of such an attempt.</summary>
    internal static async Task RetryWhileUnavailableAsync(Func<Task> join, Action<string> retrying)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await join();
                return;
            }
            catch (EngineClientException failure) when (failure.Status == HttpStatusCode.ServiceUnavailable && attempt < MaxJoinAttempts)
            {
                retrying(failure.Message);
            }
        }
    }

    /// <summary>
    /// Waits until a manager reports all these nodes as ready, and the managers among them as reachable.
    /// </summary>
    /// <exception cref="LabException">
    /// The nodes are not ready in time. The message contains their last reported state.
    /// </exception>
    public async Task WaitReadyAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var time = lab.Host.Time;
        var start = time.GetTimestamp();
        while (true)
        {
            var (nodes, _) = await AskManagerAsync(names, c => c.NodesAsync(cancellation), cancellation);
            var views = nodes.Select(LabViews.Of).ToList();
            var missing = names.Where(n => !views.Any(v => v.Hostname == n && IsReady(v, record.Node(n).Role))).ToList();
            if (missing.Count == 0)
            {
                return;
            }

            if (time.GetElapsedTime(start) > ReadyLimit)
            {
                throw new LabException(
                    $"{string.Join(", ", missing)} not ready after {ReadyLimit.TotalSeconds:0} s; "
                        + $"last reported state: {string.Join("; ", views)}"
                );
            }

            // Poll, because GET /nodes cannot wait and no event reports another node's state.
            await Task.Delay(PollInterval, time, cancellation);
        }
    }

    /// <summary>Removes a node from the cluster: demotes it, makes it leave and deletes its record.</summary>
    public async Task ReleaseAsync(string name, IReadOnlyList<string> running, CancellationToken cancellation)
    {
        var others = running.Where(n => n != name).ToList();
        var (nodes, manager) = await AskManagerAsync(others, c => c.NodesAsync(cancellation), cancellation);
        var node = nodes.FirstOrDefault(n => n.Description?.Hostname == name);
        if (node is null)
        {
            return;
        }

        using var through = lab.Connect(manager);
        if (node.Spec?.Role == "manager")
        {
            await through.ChangeNodeAsync(node.ID, spec => spec with { Role = "worker" }, cancellation);
        }

        if (running.Contains(name))
        {
            using var own = lab.Connect(name);
            await own.LeaveSwarmAsync(force: true, cancellation);
        }

        await through.RemoveNodeAsync(node.ID, force: true, cancellation);
    }

    /// <summary>Sends a request to each manager in turn until one answers, and repeats that while they have no leader.</summary>
    private async Task<(T Answer, string Node)> AskManagerAsync<T>(
        IEnumerable<string> names,
        Func<EngineClient, Task<T>> ask,
        CancellationToken cancellation
    )
    {
        var start = lab.Host.Time.GetTimestamp();
        while (true)
        {
            Exception? last = null;
            foreach (var name in names.Where(n => record.Node(n).Role == LabRole.Manager))
            {
                using var client = lab.Connect(name);
                try
                {
                    return (await ask(client), name);
                }
                catch (Exception e) when (e is EngineUnreachableException or EngineClientException)
                {
                    last = last is EngineClientException ? last : e;
                }
            }

            if (last is not EngineClientException || lab.Host.Time.GetElapsedTime(start) >= Patience)
            {
                throw new LabException($"no manager of lab {record.Name} answers: {last?.Message ?? "none is running"}", last);
            }

            await Task.Delay(PollInterval, lab.Host.Time, cancellation);
        }
    }

    private static byte[] ArchiveOf(string busybox)
    {
        using var archive = new MemoryStream();
        BusyboxImage.Write(archive, busybox, Image);
        return archive.ToArray();
    }

    private async Task LoadArchiveAsync(string node, byte[] archive, CancellationToken cancellation)
    {
        using var content = new MemoryStream(archive, writable: false);
        using var client = lab.Connect(node);
        await client.LoadImagesAsync(content, cancellation);
    }

    private static bool IsReady(NodeView view, LabRole role) =>
        view.State == "ready" && (role == LabRole.Worker || view.Manager is "Leader" or "Reachable");

    private string AdvertiseAddress(NodeRecord node) => $"{AddressPlan.Node(record, node)}:{Port}";
}
