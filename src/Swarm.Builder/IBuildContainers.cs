using Swarm.Builder.Mounts;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Builder;

/// <summary>Runs the containers of build steps. Implemented by the container engine, and by a fake in tests.</summary>
public interface IBuildContainers
{
    /// <summary>Creates the container of a RUN step. It has the volumes of the request, but not those of the image.</summary>
    /// <param name="files">Files to mount into the container. They are never written to disk and disappear with it.</param>
    Task<IBuildContainer> CreateAsync(ContainerCreateRequest request, IReadOnlyList<StepFile> files, CancellationToken cancellation);
}

/// <summary>A container of a build step. Dispose it after the step, whether it was removed or kept.</summary>
public interface IBuildContainer : IDisposable
{
    string Id { get; }

    /// <summary>The upper directory of the container's overlay. Read it only after the container has exited.</summary>
    string Changes { get; }

    /// <summary>Runs the container and returns its exit status. Cancellation kills it.</summary>
    /// <param name="output">Receives the output; the first argument is true for standard error.</param>
    Task<int> RunAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> output, CancellationToken cancellation);

    /// <summary>Removes the container and its volumes. Idempotent.</summary>
    Task RemoveAsync();
}
