using System.Collections.Concurrent;
using System.Collections.Immutable;
using Swarm.Chaos.Histories;
using Swarm.Lab.Containers;

namespace Swarm.Chaos.Stacks;

/// <summary>Learns from the packets of the containers which services call which, and when. One look at a time.</summary>
internal sealed class CallWatch(StackWatch stack, TaskJournal journal, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>A look at a container takes about 9 ms of a CPU, so a large stack is looked at less often.</summary>
    private static readonly TimeSpan IntervalPerContainer = TimeSpan.FromMilliseconds(75);

    /// <summary>The baseline waits up to this time for the calls that it has seen to repeat.</summary>
    private static readonly TimeSpan LongestBaseline = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan LookLimit = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    /// <summary>The messages that each container has reported for each address. That may belong to another service later.</summary>
    private readonly ConcurrentDictionary<string, Dictionary<string, long>> _known = new();

    private volatile ImmutableList<CallSample> _samples = [];
    private volatile IReadOnlyList<SteadyCall> _steady = [];
    private DateTimeOffset _lookBegan = time.GetUtcNow();

    public CallGraph Graph { get; private set; } = CallGraph.Empty;

    /// <summary>Lacks the steady calls to a service that can no longer be watched.</summary>
    public CallHistory History
    {
        get
        {
            var (until, unwatched) = (Looked, Graph.Unwatched.Keys.Select(PartyOf).ToList());
            return new CallHistory(_samples, [.. _steady.Where(steady => !unwatched.Contains(steady.Call.To))]) { Until = until };
        }
    }

    /// <summary>The calls that the baseline has seen, but too seldom to expect them after a fault.</summary>
    public IReadOnlyList<Call> Unsteady { get; private set; } = [];

    /// <summary>When the last look ended.</summary>
    private DateTimeOffset Looked { get; set; } = time.GetUtcNow();

    private bool HasSeveralServices => stack.Services.Count(service => !service.IsJob) > 1;

    /// <summary>Looks until it is stopped.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        var pause = IntervalPerContainer * journal.Alive.Count();
        return BackgroundWork.RepeatAsync(LookAsync, pause > Interval ? pause : Interval, time, stop);
    }

    /// <summary>Collects the calls since the last look, and begins to watch the containers that are new.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var (start, seen) = (time.GetUtcNow(), new ConcurrentBag<(Call Call, long Messages)>());
        var containers = journal.Alive.Where(container => !stack.IsOfJob(container.Task));
        await Parallel.ForEachAsync(containers, cancellation, (container, token) => LookAsync(container, seen, token));
        var end = time.GetUtcNow();
        _samples = _samples.AddRange(
            from one in seen
            where one.Call.From != one.Call.To
            group one.Messages by one.Call into call
            select new CallSample(call.Key, _lookBegan, end, call.Sum())
        );
        (_lookBegan, Looked) = (start, end);
    }

    /// <summary>Waits until it is known which calls are steady. <see cref="RunAsync"/> must run meanwhile.</summary>
    /// <exception cref="RunException">The looks have stopped.</exception>
    public async Task EndBaselineAsync(DateTimeOffset from, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (HasSeveralServices && !IsKnown(from))
        {
            if (time.GetElapsedTime(start) > LookLimit)
            {
                throw new RunException($"the calls between the services could not be read for {LookLimit.TotalSeconds:0} s");
            }

            await Task.Delay(Interval, time, cancellation);
        }

        var (to, history) = (Looked, History);
        (_steady, Unsteady) = (history.Steady(from, to), history.Unsteady(from, to));
        Change(graph => graph.AsBaseline());
    }

    /// <summary>It goes by the last look, which can take seconds on a busy machine.</summary>
    private bool IsKnown(DateTimeOffset from)
    {
        var to = Looked;
        return to - from >= (History.Unsteady(from, to).Count == 0 ? CallHistory.Shortest : LongestBaseline);
    }

    /// <summary>Services without data may share an image and name each other, and still do different work.</summary>
    private string PartyOf(string name)
    {
        var service = stack.Services.First(service => service.Name == name);
        var members = stack.Services.Where(other => other.Name == name || (service.Peers.Contains(other.Name) && IsAlike(other)));
        return string.Join('/', members.Select(member => member.Name).Order(StringComparer.Ordinal));

        bool IsAlike(StackService peer)
        {
            var areBothStores = service.IsStore && peer.IsStore;
            var differOnlyInNumber = MemberGroups.Stem(peer.Name) == MemberGroups.Stem(name);
            return service.Data.Count > 0 || areBothStores || differOnlyInNumber;
        }
    }

    private async ValueTask LookAsync(TaskContainer container, ConcurrentBag<(Call, long)> seen, CancellationToken cancellation)
    {
        var (task, pid) = (container.Task, container.Details.State.Pid);
        if (task.Addresses.Count == 0)
        {
            GiveUp("it has no address in a network of the stack");
            return;
        }

        try
        {
            if (!_known.TryGetValue(task.Container, out var known))
            {
                await ContainerCallers.WatchAsync(pid, cancellation);
                _known[task.Container] = [];
                return;
            }

            foreach (var (address, isHttp, messages) in ContainerCallers.Read(pid, container.ListeningPorts()))
            {
                var added = messages - known.GetValueOrDefault(address);
                known[address] = messages;
                if (added > 0 && stack.ServiceAt(address) is { } caller)
                {
                    Change(graph => graph.With(caller, task.Service, isHttp));
                    seen.Add((new Call(PartyOf(caller), PartyOf(task.Service)), added));
                }
            }
        }
        catch (IOException e)
        {
            if (container.IsAlive)
            {
                GiveUp(e.Message);
            }
        }

        void GiveUp(string reason) => Change(graph => graph with { Unwatched = graph.Unwatched.SetItem(task.Service, reason) });
    }

    private void Change(Func<CallGraph, CallGraph> change)
    {
        lock (_gate)
        {
            Graph = change(Graph);
        }
    }
}
