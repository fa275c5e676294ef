using System.Collections.Immutable;

namespace Swarm.Manager.Runs;

/// <summary>What `service run` changes in the container of a service. An empty value keeps the service's.</summary>
internal sealed record RunCommand
{
    public ImmutableArray<string> Entrypoint { get; init; } = [];
    public ImmutableArray<string> Arguments { get; init; } = [];
    public ImmutableArray<string> Env { get; init; } = [];
    public string User { get; init; } = "";
    public string WorkingDir { get; init; } = "";
    public bool Tty { get; init; }
    public bool Stdin { get; init; }
    public ImmutableArray<int> ConsoleSize { get; init; } = [];
}
