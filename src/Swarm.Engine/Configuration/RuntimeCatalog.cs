using System.Collections.Immutable;
using Swarm.Images;

namespace Swarm.Engine.Configuration;

/// <summary>
/// The OCI runtimes that containers can select, and the default one. A reload of the configuration replaces them
/// atomically.
/// </summary>
public sealed class RuntimeCatalog
{
    private volatile State _state;

    public RuntimeCatalog(string defaultName, ImmutableSortedDictionary<string, RuntimeProgram> programs) =>
        _state = new State(defaultName, programs);

    /// <summary>Whether crun must leave cgroups alone, because the daemon cannot create any.</summary>
    public bool IsWithoutCgroups { get; init; }

    public string DefaultName => _state.DefaultName;

    public ImmutableSortedDictionary<string, RuntimeProgram> Programs => _state.Programs;

    public RuntimeProgram Default => _state.Programs[_state.DefaultName];

    /// <summary>
    /// A catalog with only crun, at its usual path. It is also selectable as "runc", Docker's name for the default
    /// runtime.
    /// </summary>
    public static RuntimeCatalog Crun { get; } =
        new(
            "crun",
            ImmutableSortedDictionary<string, RuntimeProgram>
                .Empty.Add("crun", new RuntimeProgram("/usr/bin/crun", []))
                .Add("runc", new RuntimeProgram("/usr/bin/crun", []))
        );

    /// <summary>
    /// Whether one of the runtimes is crun. On hosts in hybrid cgroup mode, crun works only if the unified tree is
    /// hidden.
    /// </summary>
    public bool HasCrun => _state.Programs.Values.Any(program => IsCrun(program.Path));

    internal static bool IsCrun(string path) => Path.GetFileName(path).StartsWith("crun", StringComparison.Ordinal);

    public void Replace(string defaultName, ImmutableSortedDictionary<string, RuntimeProgram> programs) =>
        _state = new State(defaultName, programs);

    /// <exception cref="EngineException">400: no runtime is registered under this name.</exception>
    public void Check(string? name)
    {
        if (!string.IsNullOrEmpty(name) && !_state.Programs.ContainsKey(name))
        {
            throw EngineException.BadRequest($"unknown or invalid runtime name: {name}");
        }
    }

    /// <summary>
    /// Returns a container's runtime, or the default one if it is no longer registered, so that the container can still
    /// be removed.
    /// </summary>
    public RuntimeProgram Of(string? name)
    {
        var state = _state;
        var program = state.Programs.GetValueOrDefault(name ?? "") ?? state.Programs[state.DefaultName];
        return IsWithoutCgroups && IsCrun(program.Path)
            ? program with
            {
                Arguments = ["--cgroup-manager=disabled", .. program.Arguments],
            }
            : program;
    }

    private sealed record State(string DefaultName, ImmutableSortedDictionary<string, RuntimeProgram> Programs);
}
