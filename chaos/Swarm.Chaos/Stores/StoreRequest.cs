using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>An operation that a client is asked to perform.</summary>
/// <param name="Old">The value that a compare-and-set expects.</param>
internal sealed record StoreRequest(string Verb, string Key = "", string? Value = null, string? Old = null)
{
    public const string Setup = "setup",
        Add = "add",
        List = "list",
        Read = "read",
        Write = "write",
        Swap = "cas";

    public const string KeyMark = "{key}",
        ValueMark = "{value}",
        OldMark = "{old}";

    /// <summary>The line for a program, such as `cas KEY OLD NEW`.</summary>
    public string Line => string.Join(' ', new[] { Verb, Key, Old, Value }.Where(word => !string.IsNullOrEmpty(word)));

    public OperationKind Kind =>
        Verb switch
        {
            Add => OperationKind.Add,
            List => OperationKind.List,
            Read => OperationKind.Read,
            Write => OperationKind.Write,
            Swap => OperationKind.CompareAndSet,
            _ => throw new InvalidOperationException($"'{Verb}' is not recorded"),
        };

    /// <summary>Replaces the placeholders. Keys and values are letters and digits, so they need no quotes anywhere.</summary>
    public string Fill(string template) =>
        template
            .Replace(KeyMark, Key, StringComparison.Ordinal)
            .Replace(ValueMark, Value, StringComparison.Ordinal)
            .Replace(OldMark, Old, StringComparison.Ordinal);
}

/// <param name="Text">What was read, or why the operation was not acknowledged.</param>
internal sealed record StoreAnswer(Outcome Outcome, string Text);

/// <summary>Performs one operation at a time. An exception leaves its outcome unknown, and ends the use of the connection.</summary>
internal interface IStoreConnection : IDisposable
{
    Task<StoreAnswer> AskAsync(StoreRequest request, CancellationToken cancellation);
}
