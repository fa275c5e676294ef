namespace Swarm.Api.Wire;

/// <summary>Settings of the web page. Those that are absent stay as they are.</summary>
public sealed record UiSpec
{
    public int? Port { get; init; }

    /// <summary>Host names and IP addresses for the TLS certificate, in addition to those of each manager.</summary>
    public IReadOnlyList<string>? Names { get; init; }

    /// <summary>IP addresses to listen on. Each manager serves those that it has. Empty, or 0.0.0.0, for all.</summary>
    public IReadOnlyList<string>? Addresses { get; init; }

    /// <summary>Asks for a code without actions, shells and the values of variables. It is not stored.</summary>
    public bool? ReadOnly { get; init; }
}

/// <summary>How to log in to the web page.</summary>
public sealed record UiLogin
{
    /// <summary>The page's address under each configured name, and on each manager.</summary>
    public IReadOnlyList<string> Urls { get; init; } = [];

    /// <summary>The login code. It gives access to all tasks, unless it is <see cref="ReadOnly"/>.</summary>
    public string Code { get; init; } = "";

    /// <summary>Whether the code only lets its user look.</summary>
    public bool ReadOnly { get; init; }

    public override string ToString() => nameof(UiLogin);
}
