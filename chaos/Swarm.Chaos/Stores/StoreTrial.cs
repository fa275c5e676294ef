using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>One attempt to use a store before the faults. Without it, a mistake in the operations would look like a violation.</summary>
/// <param name="Earlier">The operations of the attempts before.</param>
public sealed record StoreTrial(StoreSpec Spec, StoreClient Client, StoreValues Values, IReadOnlyList<Operation> Earlier, TimeProvider Time)
{
    public static string? Problem(Operation operation) =>
        operation switch
        {
            { Outcome: not Outcome.Ok } => $"{operation}: {operation.Error}",
            { Kind: OperationKind.Read, Answer: { } answer } => $"{operation}: the answer cannot be understood: '{answer}'",
            _ => null,
        };

    /// <summary>Performs requests until one fails. Returns its problem, or <c>null</c>.</summary>
    public async Task<string?> CallAsync(IEnumerable<StoreRequest> requests, CancellationToken cancellation)
    {
        foreach (var request in requests)
        {
            if (Problem(await Client.CallAsync(request, cancellation)) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }
}
