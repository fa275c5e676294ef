using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Stores;

/// <summary>Where a client connects from.</summary>
public interface IClientPlace : IDisposable
{
    /// <summary>The name of its member, such as "db.1". Empty if it has none.</summary>
    string Member { get; }

    /// <summary>False if the last connection was made from a container that has ended.</summary>
    bool IsAlive { get; }

    /// <summary>Returns a place for a further client of the same member.</summary>
    IClientPlace Another();

    /// <exception cref="IOException">The member does not run, or the program does not start.</exception>
    Task<IStoreConnection> OpenAsync(CancellationToken cancellation);

    /// <summary>Takes back the connection of a container that has ended. It may serve again in the next one.</summary>
    Task LeaveAsync(IStoreConnection connection);
}

/// <summary>
/// Puts a client into the network of its member's container, so that it is on that side of every partition. It stays until the
/// container ends, whatever the managers believe, and then follows the replacement.
/// </summary>
internal sealed class ClientPlace(StoreSpec spec, string member, StackShell shell) : IClientPlace
{
    private static readonly TimeSpan MoveLimit = TimeSpan.FromSeconds(10);

    /// <summary>A program that waits in the probes' network for the next container, because starting another one takes much CPU.</summary>
    private IStoreConnection? _waiting;
    private TaskContainer? _container;
    private ClientNetwork? _network;
    private Dictionary<string, string> _settings = [];

    public string Member => member;

    public bool IsAlive => member.Length == 0 || _container?.IsAlive == true;

    /// <summary>Returns the place of each client. Every member gets the same number, and at least one.</summary>
    /// <exception cref="RunException">The members' services have no task.</exception>
    public static IEnumerable<IClientPlace> All(StoreSpec spec, StackShell shell)
    {
        var tasks = shell.Stack.Tasks.Where(task => spec.Members.Contains(task.Service)).ToList();
        if (spec.Members.Except(tasks.Select(task => task.Service)).FirstOrDefault() is { } idle)
        {
            throw new RunException($"{spec.Name}: {idle} has no task to which a client can be bound");
        }

        var members = tasks.Select(task => task.Name).DefaultIfEmpty("").ToList();
        var each = (spec.Clients + members.Count - 1) / members.Count;
        return Enumerable.Repeat(members, each).SelectMany(names => names).Select(name => new ClientPlace(spec, name, shell));
    }

    public IClientPlace Another() => new ClientPlace(spec, member, shell);

    public async Task<IStoreConnection> OpenAsync(CancellationToken cancellation)
    {
        if (!IsAlive)
        {
            await JoinAsync(cancellation);
        }

        var network = _network ?? shell.Network;
        if (Interlocked.Exchange(ref _waiting, null) is { } waiting && await TryMoveAsync(waiting, network))
        {
            return waiting;
        }

        if (spec.Program is { } program)
        {
            return new ProgramConnection(LocalCommand.Start(network, program, Variables()));
        }

        if (_container?.Task is not { } task)
        {
            return new CallConnection(spec.Calls, network.ConnectAsync, (command, token) =>
                LocalCommand.RunAsync(network, command, Variables(), token, HttpCall.MaxAnswer)
            );
        }

        return new CallConnection(
            spec.Calls,
            (host, port, token) => network.ConnectAsync(host == ClientNetwork.PublishedHost ? "127.0.0.1" : host, port, token),
            (command, token) => shell.Cluster.Client(task.Node).ExecAsync(task.Container, command.Arguments, token, HttpCall.MaxAnswer)
        );
    }

    /// <summary>A program must not stay in the network of the container, because it would keep that alive.</summary>
    public async Task LeaveAsync(IStoreConnection connection)
    {
        if (!ReadyMadeClients.CanMove(spec.Program))
        {
            connection.Dispose();
        }
        else if (await TryMoveAsync(connection, shell.Network))
        {
            _waiting = connection;
        }
    }

    public void Dispose()
    {
        _waiting?.Dispose();
        _network?.Dispose();
    }

    /// <summary>Ends a program that does not move.</summary>
    private async Task<bool> TryMoveAsync(IStoreConnection program, ClientNetwork to)
    {
        using var limit = new CancellationTokenSource(MoveLimit, shell.Cluster.Time);
        try
        {
            await program.AskAsync(new StoreRequest(StoreRequest.Enter, to.Namespace.Path), limit.Token);
            return true;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            program.Dispose();
            return false;
        }
    }

    private async Task JoinAsync(CancellationToken cancellation)
    {
        _network?.Dispose();
        var task = shell.Stack.Tasks.FirstOrDefault(task => task.Name == member && task.IsRunning && task.Id != _container?.Task.Id);
        if (task is null || await TaskContainer.InspectAsync(shell.Cluster, task, cancellation) is not { IsAlive: true } container)
        {
            throw new IOException($"{member} is not running");
        }

        if (spec.Program is not null)
        {
            var earlier = _settings;
            _settings = await MemberSettings.ReadAsync(container.Details.Config.Env ?? [], container.Details.Args ?? [], path =>
                shell.Cluster.Client(task.Node).ExecAsync(task.Container, ["cat", path], cancellation)
            );
            if (!_settings.SequenceEqual(earlier))
            {
                Interlocked.Exchange(ref _waiting, null)?.Dispose(); // its variables are outdated
            }
        }

        _network = new ClientNetwork(container.Details.State.Pid, shell.Cluster.Lab.OutsideNamespace, shell.Cluster.Lab.Address(task.Node));
        _container = container;
    }

    private Dictionary<string, string> Variables()
    {
        var variables = shell.Variables();
        variables["CHAOS_MEMBER"] = member;
        foreach (var (name, value) in _settings)
        {
            variables["MEMBER_" + name] = value;
        }

        foreach (var (name, value) in spec.Variables)
        {
            variables[name] = value;
        }

        return variables;
    }
}
