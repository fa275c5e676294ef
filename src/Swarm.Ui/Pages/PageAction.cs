using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>A change that a user can make on the page, as it would be made now.</summary>
/// <param name="Label">The text of its button.</param>
/// <param name="Effect">Tells the user what will happen.</param>
/// <param name="Run">Makes the change. It gets the number that the user has entered, if the action asks for one, and the author.</param>
internal sealed record PageAction(string Label, ActionTarget Target, Html Effect, Func<ulong, string, CancellationToken, Task> Run)
{
    /// <summary>The present number of replicas, if the user chooses a new one.</summary>
    internal ulong? Replicas { get; init; }

    /// <summary>Is set if the action has a <see cref="Preview"/>.</summary>
    internal NodeTrial? Trial { get; init; }

    internal string Question { get; init; } = $"{Label} {Target.Name}?";
}

/// <param name="Run">Changes the node on a copy of the state.</param>
internal sealed record NodeTrial(string NodeId, Func<IObjectStore, CancellationToken, Task> Run);

/// <param name="Kind">"service", "stack" or "node".</param>
/// <param name="State">Changes with what the user has confirmed, so that a form which is sent twice does not undo a rollback.</param>
/// <param name="Path">The page that shows the result.</param>
internal sealed record ActionTarget(string Kind, string Name, string State, string Path);
