using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Operations.Runs;

/// <summary>What `service run` changes in the container of a service. An empty value keeps the service's.</summary>
public sealed record RunCommand
{
    public RunImage? Image { get; init; }
    public ImmutableArray<string> Entrypoint { get; init; } = [];
    public ImmutableArray<string> Arguments { get; init; } = [];
    public ImmutableArray<string> Env { get; init; } = [];
    public string User { get; init; } = "";
    public string WorkingDir { get; init; } = "";
    public bool Tty { get; init; }
    public bool Stdin { get; init; }
    public ImmutableArray<int> ConsoleSize { get; init; } = [];
}

/// <summary>An image in place of the service's, with all that belongs to an image.</summary>
/// <param name="Platforms">Is empty if they are unknown.</param>
/// <param name="Warning">Why the name has no digest, or its credentials are missing.</param>
public sealed record RunImage(string Name, ImmutableArray<Platform> Platforms, string RegistryAuth, string? Warning = null)
{
    internal TaskSpec ApplyTo(TaskSpec spec) =>
        spec with
        {
            Container = spec.Container with { Image = Name, RegistryAuth = RegistryAuth },
            Placement = spec.Placement with { Platforms = [], ImagePlatforms = Platforms },
        };
}
