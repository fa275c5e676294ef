using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Stores;

/// <summary>A workload for a store of the application.</summary>
public sealed record StoreSpec
{
    /// <summary>The name in reports, such as "set in db".</summary>
    public required string Name { get; init; }

    /// <summary>Its position among the scenario's workloads for stores, from 0.</summary>
    public required int Index { get; init; }

    /// <summary>The number of those workloads.</summary>
    public int Count { get; init; } = 1;

    public required IStoreModel Model { get; init; }

    /// <summary>The services whose tasks have clients. If it is empty, the clients are where the probes are.</summary>
    public required IReadOnlyList<string> Members { get; init; }

    public required int Clients { get; init; }

    /// <summary>The average pause between two operations of a client.</summary>
    public required TimeSpan Every { get; init; }

    public required TimeSpan Timeout { get; init; }

    /// <summary>The longest time without an acknowledged write. <c>null</c> for no limit.</summary>
    public TimeSpan? LongestGap { get; init; }

    /// <summary>The program that performs all operations, or <c>null</c> if each has its own call.</summary>
    public CommandSpec? Program { get; init; }

    /// <summary>Further variables of <see cref="Program"/>.</summary>
    public required IReadOnlyDictionary<string, string> Variables { get; init; }

    public required IReadOnlyDictionary<string, CallSpec> Calls { get; init; }

    /// <summary>Indicates a ready-made client, which has no part of the application between itself and the store.</summary>
    internal bool IsDirect { get; init; }

    /// <summary>The request or the program that writes, such as "POST web/add". Queries and arguments may have secrets.</summary>
    internal string Writer =>
        Calls.FirstOrDefault(call => new StoreRequest(call.Key).Kind is not (OperationKind.Read or OperationKind.List)).Value switch
        {
            { Http: { } address } call =>
                $"{call.Request.Method} {new Uri(address).Authority}{Uri.UnescapeDataString(new Uri(address).AbsolutePath)}",
            { Command: not null } => $"the command of {Name}",
            _ => $"a client of {Name}",
        };

    /// <summary>The hosts that it uses, as far as they are known. The port of a member is zero.</summary>
    public IEnumerable<(string Host, int Port)> Hosts =>
        Calls
            .Values.Where(call => call.Http is not null)
            .Select(call => new Uri(call.Http!))
            .Select(address => (address.Host, address.Port))
            .Concat(Members.Select(member => (member, 0)));
}

/// <summary>The command or the HTTP request of one operation. Its texts contain the placeholders of <see cref="StoreRequest"/>.</summary>
/// <param name="Expect">A text without which the answer is no success.</param>
/// <param name="Refused">A text that says that the operation had no effect.</param>
public sealed record CallSpec(CommandSpec? Command, string? Http, HttpOptions Request, string? Expect, string? Refused)
{
    public bool Uses(string placeholder) =>
        (Command?.Arguments ?? [Http!, Request.Body ?? "", .. Request.Headers.Values]).Any(text =>
            text.Contains(placeholder, StringComparison.Ordinal)
        );
}
