using Swarm.Manager.Control;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>A change that a user can make on the page, as it would be made now.</summary>
/// <param name="Label">The text of its button.</param>
/// <param name="Effect">Tells the user what will be asked for. The <see cref="Preview"/> says what follows from that.</param>
/// <param name="Run">Makes the change, on the cluster or on the copy of a dry run.</param>
internal sealed record PageAction(string Label, ActionTarget Target, Html Effect, Func<Controls, CancellationToken, Task> Run)
{
    /// <summary>The number of replicas, if the user chooses one.</summary>
    internal ulong? Replicas { get; init; }

    internal string Question { get; init; } = $"{Label} {Target.Name}?";
}

/// <summary>The code that carries out the requests of the API.</summary>
internal sealed record Controls(ServiceControl Services, NodeControl Nodes)
{
    internal Controls On(IObjectStore copy) => new(Services.On(copy), new NodeControl(copy));

    internal Controls For(string author) => this with { Services = Services.For(author) };
}

/// <param name="Kind">"service", "stack" or "node".</param>
/// <param name="State">The version that the user sees. A form with another one is refused.</param>
/// <param name="Path">The page that shows the result.</param>
internal sealed record ActionTarget(string Kind, string Name, string State, string Path)
{
    internal string? NodeId { get; init; }

    /// <summary>Says in a clause that the state differs.</summary>
    internal string Change => NodeId is null ? $"the {Kind} has changed" : "the availability of a node has changed";

    /// <summary>The names of its services, if it is no node.</summary>
    internal IReadOnlyList<string> Services { get; init; } = [];
}
