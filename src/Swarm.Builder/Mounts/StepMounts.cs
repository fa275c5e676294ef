using Swarm.Engine.Containers.Wire;

namespace Swarm.Builder.Mounts;

/// <summary>Mounts, files and environment of the container of one RUN step. Disposal releases the underlying resources.</summary>
internal sealed class StepMounts : IDisposable
{
    private readonly Stack<IDisposable> _resources = [];

    public List<MountRequest> Mounts { get; } = [];

    public List<StepFile> Files { get; } = [];

    /// <summary>The first content of the cache mounts that have one.</summary>
    public Dictionary<RunMount, CacheSeed> Seeds { get; } = [];

    /// <summary>Variables as NAME=value.</summary>
    public List<string> Environment { get; } = [];

    /// <summary>All paths that are mounted over.</summary>
    public IReadOnlyList<string> Targets => [.. Mounts.Select(mount => mount.Target!), .. Files.Select(file => file.Path)];

    public T Hold<T>(T resource)
        where T : IDisposable
    {
        _resources.Push(resource);
        return resource;
    }

    public void Bind(string source, string target, bool writable) =>
        Mounts.Add(
            new MountRequest
            {
                Type = "bind",
                Source = source,
                Target = target,
                ReadOnly = !writable,
            }
        );

    public void Dispose()
    {
        while (_resources.TryPop(out var resource))
        {
            resource.Dispose();
        }
    }
}
