using Swarm.Manager.Operations.Ui;
using Swarm.Model;

namespace Swarm.Ui;

/// <summary>A kind of session, with its own tokens and its own path.</summary>
internal sealed record Entrance(UiTokens Tokens, bool IsReadOnly)
{
    /// <summary>The path below which the pages are.</summary>
    internal string Home => Tokens.Home;
}

/// <summary>A browser that has logged in.</summary>
internal sealed record Visitor(Entrance Entrance, UiToken Session);
