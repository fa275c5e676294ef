using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Stacks;

/// <summary>Runs the commands of a scenario: in the containers of a service, each time in the next one, or on this machine.</summary>
/// <param name="folder">The directory that commands on this machine share during the run.</param>
internal sealed class StackShell(ClusterAccess cluster, StackWatch stack, ClientNetwork network, string folder, long seed)
{
    private readonly ConcurrentDictionary<CommandSpec, int> _turns = new();

    public ClusterAccess Cluster => cluster;
    public StackWatch Stack => stack;
    public ClientNetwork Network => network;
    public string Folder => folder;

    /// <summary>Returns the variables of a program on this machine.</summary>
    public Dictionary<string, string> Variables() =>
        new()
        {
            ["DOCKER_HOST"] = cluster.Lab.Paths(cluster.Lab.Running().FirstOrDefault() ?? cluster.Managers[0]).DockerHost,
            ["CHAOS_DIR"] = folder,
            ["CHAOS_SEED"] = $"{seed}",
        };

    /// <returns>The exit status and the output.</returns>
    /// <exception cref="IOException">The command could not be started.</exception>
    public Task<(int Status, string Output)> RunAsync(CommandSpec command, CancellationToken cancellation)
    {
        if (command.In is null)
        {
            return LocalCommand.RunAsync(network, command, Variables(), cancellation);
        }

        var tasks = stack.Tasks.Where(t => t.Service == command.In && t.IsRunning).ToList();
        if (tasks.Count == 0)
        {
            throw new IOException($"no task of {command.In} is running");
        }

        var task = tasks[_turns.AddOrUpdate(command, 0, (_, turn) => turn + 1) % tasks.Count];
        return cluster.Client(task.Node).ExecAsync(task.Container, command.Arguments, cancellation);
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    /// <exception cref="IOException">It does not start, fails or takes too long.</exception>
    public async Task<string> OutputAsync(CommandSpec command, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeout, cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var (status, output) = await RunAsync(command, both.Token);
            if (status != 0)
            {
                throw new IOException(CommandQuestion.Failure(status, output));
            }

            return output;
        }
        catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
        {
            throw new IOException(limit.IsCancellationRequested ? $"it did not end within {timeout.TotalSeconds:0} s" : e.Message, e);
        }
    }
}
