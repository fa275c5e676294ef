using System.Text;
using Swarm.Builder;
using Swarm.Builder.Mounts;
using Swarm.Daemon.Host;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Shim;
using Swarm.Images.Layers;
using Swarm.Linux;
using Swarm.Networking.Sandboxes;

namespace Swarm.Daemon.Images;

/// <summary>Runs the containers of RUN steps on this node's container engine.</summary>
/// <param name="folder">Has one file per step in progress. Steps left by a killed daemon are removed at the next start.</param>
/// <param name="secrets">Stores files that are mounted into a step, under the step's name.</param>
internal sealed class BuildContainers(ContainerEngine engine, RootfsStore rootfs, string folder, PrivateFolders secrets) : IBuildContainers
{
    /// <summary>Label with the name of the step's file.</summary>
    private const string Label = "com.swarm.build-step";

    /// <summary>Removes what the builds of a killed daemon left behind.</summary>
    public async Task CleanUpAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        var steps = Directory
            .EnumerateFiles(folder)
            .Where(file => OwnNames.IsUnique(file))
            .Select(file => Path.GetFileName(file)!)
            .ToHashSet();
        foreach (
            var container in engine
                .Containers.Where(container =>
                    container.Record.Config.Labels?.TryGetValue(Label, out var step) == true && steps.Contains(step)
                )
                .ToList()
        )
        {
            await engine.RemoveAsync(container, force: true, removeVolumes: true, cancellation);
        }

        foreach (var step in steps)
        {
            File.Delete(Path.Combine(folder, step));
        }

        secrets.Sweep(new HashSet<string>());
    }

    public async Task<IBuildContainer> CreateAsync(
        ContainerCreateRequest request,
        IReadOnlyList<StepFile> files,
        CancellationToken cancellation
    )
    {
        var step = Guid.NewGuid().ToString("N");
        var file = Path.Combine(folder, step);
        await File.WriteAllBytesAsync(file, [], cancellation);
        try
        {
            var labelled = request with { Labels = new Dictionary<string, string>(request.Labels ?? []) { [Label] = step } };
            var mounted = secrets.Write(
                step,
                [.. files.Select(secret => new PrivateContent(secret.Path, secret.Content, secret.Uid, secret.Gid, secret.Mode))]
            );
            var container = await engine.CreateAsync("", labelled, cancellation, privateFiles: mounted, imageVolumes: false);
            return new Step(engine, rootfs, container, Untrack, hasNetwork: request.HostConfig?.NetworkMode != "none");
        }
        catch
        {
            Untrack();
            throw;
        }

        void Untrack()
        {
            secrets.Remove(step);
            File.Delete(file);
        }
    }

    private sealed class Step(ContainerEngine engine, RootfsStore rootfs, Container container, Action untrack, bool hasNetwork)
        : IBuildContainer
    {
        /// <summary>Ends the tracking of the container: it was removed, or the user keeps it.</summary>
        public void Dispose() => untrack();

        public string Id => container.Id;

        public string Changes
        {
            get
            {
                rootfs.Unmount(container.Id);
                return rootfs.UpperPath(container.Id);
            }
        }

        public async Task<int> RunAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> output, CancellationToken cancellation)
        {
            var exit = container.NextExit;
            var session = await engine.Streams.AttachAsync(container, new AttachRequest(false, true, true, null), cancellation);
            using var frames = new FrameReceiver(output);
            var copying = session.RunAsync(frames, cancellation);
            await engine.Lifecycle.StartAsync(container, cancellation);
            await copying;
            var status = (await exit.WaitAsync(cancellation)).ExitCode;
            if (status != 0 && hasNetwork && NodeEnvironment.Current?.InternetAdvice() is { } advice)
            {
                await output(true, Encoding.UTF8.GetBytes(advice + "\n"));
            }

            return status;
        }

        public async Task RemoveAsync()
        {
            if (engine.Find(container.Id) is not null)
            {
                await engine.RemoveAsync(container, force: true, removeVolumes: true, CancellationToken.None);
            }
        }
    }

    /// <summary>Splits the output of an attached container into stdout and stderr. Each write has one complete frame.</summary>
    private sealed class FrameReceiver(Func<bool, ReadOnlyMemory<byte>, ValueTask> output) : SequentialStream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var (kind, length) = ShimFrame.ReadHeader(buffer.Span);
            await output(kind == ShimFrameKind.Stderr, buffer.Slice(ShimFrame.HeaderSize, length));
        }

        public override int Read(byte[] buffer, int offset, int count) => 0;
    }
}
