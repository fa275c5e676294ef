using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Builder.Copying;
using Swarm.Builder.Mounts;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Builder;

/// <summary>RUN --mount: files that are visible to a step but not part of the image.</summary>
internal sealed partial class StageBuilder
{
    private const string SecretFolder = "/run/secrets/",
        AgentPath = "/run/buildkit/ssh_agent.";

    /// <summary>Binds files of the context, stages and images. Returns a digest of all of them for the cache lookup.</summary>
    private async Task<string> BindAsync(IReadOnlyList<RunMount> wanted, StepMounts mounts, CancellationToken cancellation)
    {
        var sources = new StringBuilder(string.Join('\n', wanted));
        foreach (var mount in wanted.Where(mount => mount.Kind == RunMountKind.Bind))
        {
            var origin = mounts.Hold(await OriginAsync(mount.From.Length > 0 ? mount.From : null, cancellation));
            var source = InstructionPath.Resolve("/", mount.Source)[1..];
            var bound = Within(origin.Path, source);
            sources.Append('\n').Append(await IdentifyAsync(origin, source, cancellation));
            if (origin.Context is { IsClientFolder: true })
            {
                // Other builds must not see what the step writes, nor the mount points that a runtime may create.
                bound = Within(mounts.Hold(BuildRoot.Over(Builder.Local.Rootfs, origin.Path)).Path, source);
            }
            else if (origin.Root is null && mount.Writable)
            {
                // Copy the files, so that other steps see an unmodified context.
                var copy = mounts.Hold(new BuildRoot(Builder.Local.Rootfs, null)).Path;
                await Task.Run(() => CopyInto(copy, new CopySource(origin.Path, source), cancellation), cancellation);
                bound = Within(copy, source);
            }

            mounts.Bind(bound, TargetOf(mount), mount.Writable);
        }

        foreach (var mount in wanted.Where(mount => mount is { Kind: RunMountKind.Cache, From.Length: > 0 }))
        {
            sources.Append('\n').Append((mounts.Seeds[mount] = await SeedAsync(mount, mounts, cancellation)).Identity);
        }

        return Digest.Of(Encoding.UTF8.GetBytes(sources.ToString())).Hex;
    }

    /// <exception cref="EngineException">400: the source is not a directory.</exception>
    private async Task<CacheSeed> SeedAsync(RunMount mount, StepMounts mounts, CancellationToken cancellation)
    {
        var origin = mounts.Hold(await OriginAsync(mount.From, cancellation));
        var source = InstructionPath.Resolve("/", mount.Source)[1..];
        var folder = Within(origin.Path, source);
        return Directory.Exists(folder)
            ? new CacheSeed(folder, await IdentifyAsync(origin, source, cancellation) ?? "scratch", KeepsOwner: origin.Root is not null)
            : throw EngineException.BadRequest($"the source \"/{source}\" of a cache mount is not a directory");
    }

    private async Task<CacheDirectories.CacheLease> TakeCacheAsync(RunMount mount, CacheSeed? seed, CancellationToken cancellation)
    {
        var id = mount.Id.Length > 0 ? mount.Id : TargetOf(mount);
        id = seed is null ? id : $"{id} from {seed.Identity}";
        if (_build.Options.NoCache || _isUncached)
        {
            _build.ClearOnce(id);
        }

        var lease = await Builder.Caches.TakeAsync(mount, id, cancellation, seed is null ? null : () => Task.Run(Prepare, cancellation));

        // A later step may read what this one writes.
        _build.Keep(Builder.Caches.Share(lease));
        return lease;

        string Prepare()
        {
            var folder = Builder.NewFolder();
            seed.CopyTo(folder, mount, Builder.Local.Layers.Ids, cancellation);
            return folder;
        }
    }

    /// <summary>Returns a text that changes with the files at a path.</summary>
    private static async Task<string?> IdentifyAsync(Origin origin, string path, CancellationToken cancellation) =>
        origin.Root is null || path.Length > 0
            ? await Task.Run(
                () => TreeHash.Of(new CopySource(origin.Path, path) { Digests = origin.Context?.Digests }, cancellation),
                cancellation
            )
            : origin.Image?.Id;

    /// <summary>Adds the mounts that are needed only if the step actually runs.</summary>
    private async Task MountAsync(IReadOnlyList<RunMount> wanted, StepMounts mounts, CancellationToken cancellation)
    {
        foreach (var mount in wanted)
        {
            switch (mount.Kind)
            {
                case RunMountKind.Cache:
                    var cache = await TakeCacheAsync(mount, mounts.Seeds.GetValueOrDefault(mount), cancellation);
                    mounts.Bind(mounts.Hold(cache).Path, TargetOf(mount), mount.Writable);
                    break;
                case RunMountKind.Tmpfs:
                    mounts.Mounts.Add(
                        new MountRequest
                        {
                            Type = "tmpfs",
                            Target = TargetOf(mount),
                            TmpfsOptions = new TmpfsOptions { SizeBytes = mount.Size },
                        }
                    );
                    break;
                case RunMountKind.Secret:
                    await SecretAsync(mount, mounts, cancellation);
                    break;
                case RunMountKind.Ssh:
                    await ForwardAgentAsync(mount, mounts, cancellation);
                    break;
            }
        }
    }

    private async Task SecretAsync(RunMount mount, StepMounts mounts, CancellationToken cancellation)
    {
        var id = mount.SecretId();
        if ((_build.Options.Session is { } session ? await session.SecretAsync(id, cancellation) : null) is not { } content)
        {
            if (mount.Required)
            {
                throw EngineException.BadRequest($"secret {id}: not found");
            }

            return;
        }

        if (mount.Variable.Length > 0)
        {
            mounts.Environment.Add($"{mount.Variable}={Encoding.UTF8.GetString(content)}");
        }

        if (mount.Variable.Length == 0 || mount.Target.Length > 0)
        {
            mounts.Files.Add(
                new StepFile(mount.Target.Length > 0 ? TargetOf(mount) : SecretFolder + id, content, mount.Uid, mount.Gid, mount.Mode)
            );
        }
    }

    private async Task ForwardAgentAsync(RunMount mount, StepMounts mounts, CancellationToken cancellation)
    {
        var id = mount.AgentId();
        if (_build.Options.Session is not { } session || !await session.HasAgentAsync(id, cancellation))
        {
            if (mount.Required)
            {
                throw EngineException.BadRequest($"no SSH key \"{id}\" forwarded from the client");
            }

            return;
        }

        var socket = mounts.Hold(
            new AgentSocket(Builder.NewFolder(), Builder.Local.Layers.Ids.ToHost(mount.Uid, mount.Gid), mount.Mode, (stream, stepEnded) =>
                session.ForwardAgentAsync(id, stream, stepEnded)
            )
        );
        var number = mounts.Mounts.Count(other => other.Target!.StartsWith(AgentPath, StringComparison.Ordinal));
        var target = mount.Target.Length > 0 ? TargetOf(mount) : AgentPath + number;
        mounts.Bind(socket.Path, target, writable: true);
        if (!mounts.Environment.Exists(entry => entry.StartsWith("SSH_AUTH_SOCK=", StringComparison.Ordinal)))
        {
            mounts.Environment.Add("SSH_AUTH_SOCK=" + target);
        }
    }

    private MountPoints FindMountPoints(Image image, StepMounts mounts)
    {
        using var root = new BuildRoot(Builder.Local.Rootfs, image);
        return new MountPoints(root.Path, mounts.Targets);
    }

    private string TargetOf(RunMount mount) =>
        InstructionPath.Resolve(_editor.Config.WorkingDir ?? "", mount.Target) is not "/" and var target
            ? target
            : throw EngineException.BadRequest("invalid mount target \"/\"");

    private void CopyInto(string root, CopySource source, CancellationToken cancellation)
    {
        using var target = new CopyTarget(root, null, null, Builder.Local.Layers);
        target.Copy(source, "/" + source.Path, isFolder: false, unpack: false, cancellation);
    }

    /// <summary>Resolves a path within a tree, including links, to a path on the host.</summary>
    /// <exception cref="EngineException">400: the path does not exist.</exception>
    private static string Within(string root, string path)
    {
        using var top = DirectoryCalls.OpenRoot(root);
        using SafeFileHandle found = DirectoryCalls.OpenInRoot(top, Encoding.UTF8.GetBytes(path), DirectoryCalls.O_PATH, out _)
            ?? throw EngineException.BadRequest($"\"/{path}\": not found");
        return File.ResolveLinkTarget(DirectoryCalls.DescriptorPath(found), returnFinalTarget: false)!.FullName;
    }
}
