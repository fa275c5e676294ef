using Swarm.Api.Client;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Volumes;
using Swarm.Images.Archives;

namespace Swarm.Cli.Migration;

/// <summary>
/// Streams the named volumes of one engine to another. The API reads and writes files only in containers, so each side gets
/// a container that never starts. An empty second volume marks a copy as incomplete, and the next run repeats such a copy.
/// </summary>
/// <param name="allowsLive">Whether to copy volumes that running containers use.</param>
internal sealed class VolumeImport(ImportRun run, bool allowsLive)
{
    public const string EmptyImage = "swarm-import:empty";

    private const string Kind = "volume",
        Container = "swarm-import",
        Incomplete = ".incomplete";

    /// <summary>A tar archive without entries is two blocks of zeros.</summary>
    private const int EmptyArchive = 1024;

    private bool _hasImages;

    public async Task RunAsync()
    {
        var present = (await run.Target.VolumesAsync(run.Cancellation)).ToDictionary(volume => volume.Name);
        var named = (await run.Source.VolumesAsync(run.Cancellation)).Where(volume => !IsAnonymous(volume.Name)).ToList();
        foreach (var stack in run.Stacks.Except(named.Select(volume => StackOf(volume.Labels))))
        {
            var containers = await run.Source.ContainersAsync(all: true, run.Cancellation);
            if (containers.Any(container => StackOf(container.Labels) == stack))
            {
                await run.KeepAsync("stack", stack!, "has no named volumes");
            }
            else
            {
                await run.FailAsync("stack", stack!, "the source has nothing of a stack or a Compose project with this name");
            }
        }

        foreach (
            var volume in named.Where(volume => run.Selects(StackOf(volume.Labels))).OrderBy(volume => volume.Name, StringComparer.Ordinal)
        )
        {
            var name = volume.Name;
            var exists = present.TryGetValue(name, out var existing);
            var isPartial = IsOurs(existing) && IsOurs(present.GetValueOrDefault(name + Incomplete));
            var isOthers = exists && !IsOurs(existing);
            var isDevice = volume.Options?.GetValueOrDefault("device") is { Length: > 0 };
            if ((IsOurs(existing) && !isPartial) || (isDevice && existing?.Options?.Count > 0))
            {
                await run.KeepAsync(Kind, name);
            }
            else if (isOthers && (isDevice || await HasFilesAsync(name)))
            {
                var obstacle = isDevice ? "lacks the driver options" : "has files already";
                await run.FailAsync(Kind, name, $"the target's volume of that name {obstacle}: remove it if the source's is to replace it");
            }
            else if (volume.Driver != "local")
            {
                await run.FailAsync(Kind, name, $"its driver {volume.Driver} is a plugin");
            }
            else if (volume.Options?.GetValueOrDefault("device") is { Length: > 0 } device)
            {
                var definition = new VolumeCreateRequest
                {
                    Name = name,
                    Labels = volume.Labels?.ToDictionary(),
                    DriverOpts = volume.Options.ToDictionary(),
                };
                var note = $"only its definition; the data stays in {device}";
                await run.CopyAsync(Kind, name, () => run.Target.CreateVolumeAsync(definition, run.Cancellation), note);
            }
            else if (!allowsLive && await UserAsync(name) is { } user)
            {
                await run.FailAsync(Kind, name, $"the container {user} uses it: stop that, or accept an inconsistent copy with --live");
            }
            else
            {
                await run.CopyAsync(Kind, name, () => isOthers ? FillAsync(name) : CopyAsync(volume, isPartial));
            }
        }

        await ReportAnonymousAsync();
        foreach (var engine in run.IsDry ? [] : new[] { run.Source, run.Target })
        {
            await RemoveContainerAsync(engine);
            await RemoveImageAsync(engine);
        }
    }

    private async Task CopyAsync(VolumeView volume, bool isPartial)
    {
        var name = volume.Name;
        await RemoveContainerAsync(run.Source);
        await RemoveContainerAsync(run.Target);
        if (isPartial)
        {
            await RemoveVolumeAsync(name);
        }

        await CreateImagesAsync();
        await CreateContainerAsync(run.Source, name, isReadOnly: true);
        await CreateVolumeAsync(name + Incomplete, []);
        var labels = volume.Labels?.ToDictionary() ?? [];
        if (StackOf(volume.Labels) is { } stack)
        {
            labels[Model.StackName.Label] = stack;
        }

        await CreateVolumeAsync(name, labels);
        await CreateContainerAsync(run.Target, name, isReadOnly: false);

        // The archive has the volume's own folder, with its owner and mode.
        using var response = await run.Source.RequestAsync(
            HttpMethod.Get,
            $"/containers/{Container}/archive?path=/volume",
            run.Cancellation
        );
        using var archive = new StreamContent(await response.Content.ReadAsStreamAsync(run.Cancellation));
        archive.Headers.ContentType = new("application/x-tar");
        await run.Target.BytesAsync(HttpMethod.Put, $"/containers/{Container}/archive?path=/", run.Cancellation, archive);
        await RemoveVolumeAsync(name + Incomplete);
    }

    /// <summary>Fills a volume that a deployment or the user has created. The target takes all of the archive or nothing.</summary>
    private async Task FillAsync(string name)
    {
        // A refusal in the middle of a large request would reach this client only as a broken connection.
        var path = $"/volumes/{Uri.EscapeDataString(name)}/import";
        await run.Target.BytesAsync(HttpMethod.Post, path, run.Cancellation, new ByteArrayContent(new byte[EmptyArchive]));
        await RemoveContainerAsync(run.Source);
        await CreateImagesAsync();
        await CreateContainerAsync(run.Source, name, isReadOnly: true);
        using var response = await run.Source.RequestAsync(
            HttpMethod.Get,
            $"/containers/{Container}/archive?path=/volume/.",
            run.Cancellation
        );
        using var archive = new StreamContent(await response.Content.ReadAsStreamAsync(run.Cancellation));
        await run.Target.BytesAsync(HttpMethod.Post, path, run.Cancellation, archive);
    }

    private Task<bool> HasFilesAsync(string volume) =>
        HasMembersAsync(run.Target, HttpMethod.Post, $"/volumes/{Uri.EscapeDataString(volume)}/export");

    /// <summary>Reads an archive only until it shows more than its own directory.</summary>
    private async Task<bool> HasMembersAsync(EngineClient engine, HttpMethod method, string path)
    {
        using var response = await engine.RequestAsync(method, path, run.Cancellation);
        var archive = new TarReader(await response.Content.ReadAsStreamAsync(run.Cancellation), VolumeArchives.Limits);
        return archive.Next() is not null && archive.Next() is not null;
    }

    /// <summary>Only its container says what an anonymous volume is for, so no service of the target would find a copy.</summary>
    private async Task ReportAnonymousAsync()
    {
        var mounts =
            from container in await run.Source.ContainersAsync(all: true, run.Cancellation)
            where run.Selects(StackOf(container.Labels)) && !IsEndedTask(container)
            from mount in container.Mounts ?? []
            where mount.RW && IsAnonymous(mount.Name)
            select (container, mount);
        foreach (var (container, mount) in mounts.DistinctBy(pair => pair.mount.Name))
        {
            var archive = $"/containers/{container.Id}/archive{new QueryString().Add("path", mount.Destination)}";
            if (await HasMembersAsync(run.Source, HttpMethod.Get, archive))
            {
                var place = $"{container.Names[0].TrimStart('/')}:{mount.Destination}";
                await run.FailAsync(
                    Kind,
                    mount.Name!,
                    $"it is anonymous, and has files: copy them with `docker cp {place}` if you need them"
                );
            }
        }

        // Docker gives each task new anonymous volumes, so those of ended ones were given up long ago.
        static bool IsEndedTask(ContainerSummary container) =>
            container.State != "running" && container.Labels?.ContainsKey("com.docker.swarm.task.id") == true;
    }

    private Task<VolumeView> CreateVolumeAsync(string name, Dictionary<string, string> labels)
    {
        labels[ImportRun.Label] = "volume";
        return run.Target.CreateVolumeAsync(new VolumeCreateRequest { Name = name, Labels = labels }, run.Cancellation);
    }

    private Task RemoveVolumeAsync(string name) => run.Target.RemoveVolumeAsync(name, force: true, run.Cancellation);

    private Task RemoveImageAsync(EngineClient engine) =>
        ImportRun.RemoveAsync(engine.RemoveImageAsync(EmptyImage, force: false, keepsParents: false, run.Cancellation));

    /// <summary>An empty image needs no registry.</summary>
    private async Task CreateImagesAsync()
    {
        foreach (var engine in _hasImages ? [] : new[] { run.Source, run.Target })
        {
            await RemoveImageAsync(engine);
            using var archive = new ByteArrayContent(new byte[EmptyArchive]);
            archive.Headers.ContentType = new("application/x-tar");
            await engine.BytesAsync(HttpMethod.Post, "/images/create?fromSrc=-&repo=" + EmptyImage, run.Cancellation, archive);
        }

        _hasImages = true;
    }

    private Task<ContainerCreated> CreateContainerAsync(EngineClient engine, string volume, bool isReadOnly) =>
        engine.CreateContainerAsync(
            Container,
            new ContainerCreateRequest
            {
                Image = EmptyImage,
                Cmd = ["never-started"],
                Labels = new() { [ImportRun.Label] = "volume" },
                HostConfig = new HostConfig { NetworkMode = "none", Binds = [$"{volume}:/volume:{(isReadOnly ? "ro" : "rw")},nocopy"] },
            },
            run.Cancellation
        );

    private async Task RemoveContainerAsync(EngineClient engine)
    {
        var filter = KeyValuePair.Create("label", ImportRun.Label + "=volume");
        foreach (var container in await engine.ContainersAsync(all: true, run.Cancellation, filter))
        {
            await ImportRun.RemoveAsync(engine.RemoveContainerAsync(container.Id, force: false, run.Cancellation));
        }
    }

    /// <summary>Returns the name of a running container of the source that can write to the volume.</summary>
    private async Task<string?> UserAsync(string volume) =>
        (await run.Source.ContainersAsync(all: false, run.Cancellation))
            .Where(container => (container.Mounts ?? []).Any(mount => mount.Name == volume && mount.RW))
            .Select(container => container.Names[0].TrimStart('/'))
            .FirstOrDefault();

    private static string? StackOf(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(Model.StackName.Label) ?? labels?.GetValueOrDefault("com.docker.compose.project");

    private static bool IsOurs(VolumeView? volume) => volume?.Labels?.ContainsKey(ImportRun.Label) == true;

    /// <summary>Docker labels anonymous volumes only since version 23, but their names are always 64 hexadecimal digits.</summary>
    private static bool IsAnonymous(string? name) => name is { Length: 64 } && name.All(char.IsAsciiHexDigitLower);
}
