using System.Collections.Concurrent;
using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Images;
using Swarm.Lab.Members;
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

    /// <summary>All nodes share this machine's CPUs. With more joins at once, the manager answers none of them in time.</summary>
    private static readonly int ConcurrentJoins = 4 * Environment.ProcessorCount;
    private const int MaxJoinAttempts = 3;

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
    /// Creates the cluster on the first manager, and returns when all nodes are ready. The other managers join one after another, the
    /// workers several at a time.
    /// </summary>
    public async Task FormAsync(CancellationToken cancellation)
    {
        var first = record.Nodes[0];
        var ids = new ConcurrentDictionary<string, string>();
        using (var client = lab.Connect(first.Name))
        {
            ids[first.Name] = await client.InitSwarmAsync(
                new InitRequest { ListenAddr = $"0.0.0.0:{Port}", AdvertiseAddr = AdvertiseAddress(first.Name) },
                cancellation
            );
        }

        progress($"{first.Name, -5} created the cluster");
        var cluster = new LabCluster(lab, [first.Name]);
        var workers = Parallel.ForEachAsync(
            record.Nodes.Where(node => node.Role == LabRole.Worker),
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentJoins, CancellationToken = cancellation },
            async (worker, token) => ids[worker.Name] = await JoinAsync(worker.Name, worker.Role, cluster, token)
        );
        foreach (var manager in record.Nodes.Skip(1).Where(n => n.Role == LabRole.Manager))
        {
            ids[manager.Name] = await JoinAsync(manager.Name, manager.Role, cluster, cancellation);
        }

        await workers;
        await cluster.WaitReadyAsync(ids, cancellation);
    }

    /// <summary>Returns the id that the node has got.</summary>
    public async Task<string> JoinAsync(string name, LabRole role, LabCluster cluster, CancellationToken cancellation)
    {
        var tokens = (await cluster.AskAsync(manager => manager.InspectSwarmAsync(cancellation), cancellation)).JoinTokens!;
        var request = new JoinRequest
        {
            ListenAddr = $"0.0.0.0:{Port}",
            AdvertiseAddr = AdvertiseAddress(name),
            RemoteAddrs = [.. cluster.Managers.Select(AdvertiseAddress)],
            JoinToken = role == LabRole.Manager ? tokens.Manager : tokens.Worker,
        };
        using var client = lab.Connect(name);
        await RetryWhileUnavailableAsync(
            () => client.JoinSwarmAsync(request, cancellation),
            reason => progress($"{name, -5} tries to join again: {reason}")
        );
        progress($"{name, -5} joined as {role.ToString().ToLowerInvariant()}");
        return (await client.InfoAsync(cancellation)).Swarm!.NodeID;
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

    private string AdvertiseAddress(string node) => $"{AddressPlan.Node(record, record.Node(node))}:{Port}";
}
