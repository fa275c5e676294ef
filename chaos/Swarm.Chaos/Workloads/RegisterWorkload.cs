using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Scenarios;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Workloads;

/// <summary>
/// Reads and writes registers. Each register is a label of a service without replicas. A write is a service update at
/// the version that was read before, which makes it a compare-and-set. It adds one to the number that was read, so
/// several clients write the same value, and only one of them may succeed. Other writes also get a suffix that identifies them.
/// </summary>
public sealed class RegisterWorkload(WorkloadSpec spec, ClusterAccess cluster) : IWorkload
{
    private const string Label = "register";
    private const double WriteShare = 0.6;
    private const double SuffixShare = 0.3;

    /// <summary>
    /// Share of writes that deliberately use an outdated version. They must be refused if the register has changed
    /// since.
    /// </summary>
    private const double StaleShare = 0.15;

    private static readonly TimeSpan LastReadLimit = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan SetUpLimit = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<int, int> _values = new();
    private List<string> _registers = [];
    private ClientSession? _first;

    public int Clients => spec.Clients;

    public IReadOnlyList<IChecker> Checkers => [new LinearizableRegisters(SearchBound.Default, cluster.Time), new VersionsGoForward()];

    public async Task SetUpAsync(ClientSession session, CancellationToken cancellation)
    {
        _first = session;
        _registers = [.. Enumerable.Range(1, spec.Objects).Select(i => "register-" + i.ToString(CultureInfo.InvariantCulture))];
        foreach (var name in _registers)
        {
            await CreateRegisterAsync(session, name, cancellation);
        }
    }

    /// <summary>
    /// Creates a register. If the response is late, checks whether the register exists. Each attempt writes a different
    /// value.
    /// </summary>
    /// <exception cref="RunException">The register could not be created within the time limit.</exception>
    private async Task CreateRegisterAsync(ClientSession session, string name, CancellationToken cancellation)
    {
        var start = cluster.Time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            var value = $"0-{attempt}";
            var created = await session.CallAsync(
                OperationKind.CompareAndSet,
                name,
                async (operation, client, limit) =>
                    operation with
                    {
                        Id = (await client.CreateServiceAsync(Specs.Sleepers(name, Label, 0, value), limit)).ID,
                    },
                cancellation,
                value: value
            );
            if (created.Outcome == Outcome.Ok || await ReadAsync(session, name, cancellation) is not null)
            {
                return;
            }

            if (cluster.Time.GetElapsedTime(start) > SetUpLimit)
            {
                throw new RunException($"cannot create a register on a healthy cluster: {created.Error}");
            }
        }
    }

    public async Task RunAsync(ClientSession session, CancellationToken stop)
    {
        var last = new Dictionary<string, Service>();
        while (true)
        {
            await session.ThinkAsync(stop);
            var name = session.Dice.Pick(_registers);
            var stale = last.GetValueOrDefault(name);
            if (await ReadAsync(session, name, stop) is not { } seen)
            {
                continue;
            }

            last[name] = seen;
            if (session.Dice.Chance(WriteShare))
            {
                var from = stale is not null && session.Dice.Chance(StaleShare) ? stale : seen;
                var value = Following(ValueOf(from), session);
                await session.CallAsync(
                    OperationKind.CompareAndSet,
                    name,
                    async (operation, client, limit) =>
                    {
                        await client.UpdateServiceAsync(from.ID, from.Version!.Index, Specs.WithValue(from.Spec!, value), limit);
                        return operation;
                    },
                    stop,
                    expected: ValueOf(from),
                    value: value
                );
            }
        }
    }

    /// <summary>Reads each register until a manager responds, so that the history ends with a known state.</summary>
    public async Task<Evidence> FinishAsync(Evidence evidence, CancellationToken cancellation)
    {
        var start = cluster.Time.GetTimestamp();
        foreach (var name in _registers)
        {
            while (await ReadAsync(_first!, name, cancellation) is null && cluster.Time.GetElapsedTime(start) < LastReadLimit)
            {
                await _first!.ThinkAsync(cancellation);
            }
        }

        return evidence;
    }

    /// <summary>
    /// Reads a register. Returns <c>null</c> if there was no response or the service does not exist. A missing service
    /// is recorded as a successful read without a value, which the checkers reject, as registers are never removed.
    /// </summary>
    private static async Task<Service?> ReadAsync(ClientSession session, string name, CancellationToken stop)
    {
        Service? seen = null;
        await session.CallAsync(
            OperationKind.Read,
            name,
            async (operation, client, limit) =>
            {
                try
                {
                    seen = await client.ServiceAsync(name, limit);
                }
                catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
                {
                    return operation with { Error = e.Message };
                }

                return operation with
                {
                    Value = ValueOf(seen),
                    Version = seen.Version!.Index,
                    Id = seen.ID,
                };
            },
            stop
        );
        return seen;
    }

    /// <summary>A value without a number was never written, which the checkers report.</summary>
    private string Following(string? value, ClientSession session)
    {
        var next = long.TryParse(value?.Split('-')[0], CultureInfo.InvariantCulture, out var number) ? number + 1 : 0;
        if (!session.Dice.Chance(SuffixShare))
        {
            return $"{next}";
        }

        return $"{next}-{session.Number}-{_values.AddOrUpdate(session.Number, 1, (_, count) => count + 1)}";
    }

    private static string? ValueOf(Service service) => service.Spec?.Labels?.GetValueOrDefault(Specs.Value);
}
