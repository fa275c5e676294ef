using Swarm.Api.Client;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Volumes;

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
        var named = (await run.Source.VolumesAsync(run.Cancellation)).Where(volume => !IsAnonymous(volume)).ToList();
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
            if (exists && !isPartial)
            {
                await run.KeepAsync(Kind, name);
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
                await run.CopyAsync(Kind, name, () => CopyAsync(volume, isPartial));
            }
        }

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
    private static bool IsAnonymous(VolumeView volume) => volume.Name is { Length: 64 } name && name.All(char.IsAsciiHexDigitLower);
}
