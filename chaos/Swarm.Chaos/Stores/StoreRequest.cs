using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>An operation that a client is asked to perform.</summary>
/// <param name="Old">The value that a compare-and-set expects.</param>
public sealed record StoreRequest(string Verb, string Key = "", string? Value = null, string? Old = null)
{
    public const string Setup = "setup",
        Add = "add",
        List = "list",
        Read = "read",
        Write = "write",
        Swap = "cas",
        Transfer = "transfer",
        Balances = "balances",
        Acquire = "acquire",
        Use = "use",
        Release = "release";

    /// <summary>Moves a ready-made client to the network namespace whose path is the key.</summary>
    public const string Enter = "enter";

    public const string KeyMark = "{key}",
        ValueMark = "{value}",
        OldMark = "{old}";

    /// <summary>Further placeholders with their texts, in the order in which a program gets them.</summary>
    public IReadOnlyList<(string Mark, string Text)> More { get; init; } = [];

    /// <summary>How long the client waits before it, in addition to its usual pause.</summary>
    public TimeSpan After { get; init; }

    public string? Arguments => More.Count == 0 ? null : string.Join(' ', More.Select(argument => argument.Text));

    /// <summary>The line for a program, such as `cas KEY OLD NEW`.</summary>
    public string Line => string.Join(' ', new[] { Verb, Key, Old, Value, Arguments }.Where(word => !string.IsNullOrEmpty(word)));

    public OperationKind Kind =>
        Verb switch
        {
            Add => OperationKind.Add,
            List => OperationKind.List,
            Read or Balances => OperationKind.Read,
            Write => OperationKind.Write,
            Swap => OperationKind.CompareAndSet,
            Transfer => OperationKind.Transfer,
            Acquire => OperationKind.Acquire,
            Use => OperationKind.Use,
            Release => OperationKind.Release,
            _ => throw new InvalidOperationException($"'{Verb}' is not recorded"),
        };

    /// <summary>Whether the answer has one value, or is empty because there is none.</summary>
    public bool ReturnsOne => Verb == Read;

    /// <summary>Whether the answer has any number of values.</summary>
    public bool ReturnsMany => Verb == List;

    /// <summary>Returns the placeholders that a scenario's command or address for an operation must contain.</summary>
    public static string[] MarksOf(string verb) =>
        verb switch
        {
            Add or Write or Acquire or Release => [ValueMark],
            Swap => [OldMark, ValueMark],
            _ => [],
        };

    /// <summary>Replaces the placeholders. Keys and values are letters and digits, so they need no quotes anywhere.</summary>
    public string Fill(string template) =>
        More.Aggregate(template, (text, argument) => text.Replace(argument.Mark, argument.Text, StringComparison.Ordinal))
            .Replace(KeyMark, Key, StringComparison.Ordinal)
            .Replace(ValueMark, Value, StringComparison.Ordinal)
            .Replace(OldMark, Old, StringComparison.Ordinal);
}

/// <param name="Text">What was read, or why the operation was not acknowledged.</param>
public sealed record StoreAnswer(Outcome Outcome, string Text);

/// <summary>Performs one operation at a time. An exception leaves its outcome unknown, and ends the use of the connection.</summary>
public interface IStoreConnection : IDisposable
{
    Task<StoreAnswer> AskAsync(StoreRequest request, CancellationToken cancellation);
}
