using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>A read of a value that had been replaced before the read began: the violation that is easiest to explain.</summary>
/// <param name="Written">The write of that value. <c>null</c> if the read found none.</param>
internal sealed record StaleRead(Operation? Written, Operation Replaced, Operation Read)
{
    public TimeSpan Age => Read.Invoked - Replaced.Completed;

    public IReadOnlyList<string> Proof =>
        Written is null
            ? [$"written: {Replaced}", $"found nothing: {Read}"]
            : [$"written:  {Written}", $"replaced: {Replaced}", $"stale:    {Read}"];

    /// <param name="history">In the order of the operations' starts.</param>
    public static IReadOnlyList<StaleRead> In(IEnumerable<Operation> history) =>
        [.. history.Where(operation => operation.Outcome == Outcome.Ok).GroupBy(operation => operation.Key).SelectMany(InRegister)];

    private static IEnumerable<StaleRead> InRegister(IEnumerable<Operation> acknowledged)
    {
        var writes = acknowledged.Where(operation => operation.IsWrite).ToList();
        var positions = writes.Index().ToDictionary(write => write.Item.Value!, write => write.Index);
        foreach (var read in acknowledged.Where(operation => !operation.IsWrite))
        {
            var position = -1;
            if (read.Value is not null && !positions.TryGetValue(read.Value, out position))
            {
                continue; // a write without an answer may take effect at any time
            }

            var written = writes.ElementAtOrDefault(position);
            var replaced = writes
                .Skip(position + 1)
                .TakeWhile(write => write.Invoked < read.Invoked)
                .FirstOrDefault(write => (written is null || write.Invoked > written.Completed) && write.Completed < read.Invoked);
            if (replaced is not null)
            {
                yield return new StaleRead(written, replaced, read);
            }
        }
    }
}
