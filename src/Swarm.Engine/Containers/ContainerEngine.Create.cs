using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Files;
using Swarm.Engine.Init;
using Swarm.Engine.Records;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

public sealed partial class ContainerEngine
{
    public BindSources BindSources => new(_options.BindFolders, _options.DockerPaths);

    /// <summary>
    /// Creates a container, which is durable when this returns. After a crash, the next daemon removes a partially
    /// created container.
    /// </summary>
    /// <param name="name">Empty for a generated name.</param>
    /// <param name="warnings">Receives the settings that have no effect on this host.</param>
    /// <param name="platform">Platform that the image must have; `null` for any.</param>
    /// <param name="privateFiles">See <see cref="ContainerRecord.PrivateFiles"/>. Their sources must exist at every
    /// start of the container.</param>
    /// <param name="imageVolumes">Also create the volumes that the image declares, not only those of the request.</param>
    /// <exception cref="EngineException">404: no such image; 409: the name is in use; 400, 501: a setting is invalid or
    /// not supported.</exception>
    public Task<Container> CreateAsync(
        string name,
        ContainerCreateRequest request,
        CancellationToken cancellation,
        List<string>? warnings = null,
        ImagePlatform? platform = null,
        IReadOnlyList<PrivateFile>? privateFiles = null,
        bool imageVolumes = true
    ) =>
        CreateAsync(
            name,
            request,
            reference => _images.Find(reference, platform),
            warnings,
            platform,
            privateFiles,
            imageVolumes,
            cancellation
        );

    /// <summary>
    /// Creates a container that needs no image, to try the machine. Its process only waits, and ends after a minute. The container
    /// is then removed, also if the daemon was killed in between.
    /// </summary>
    /// <param name="request">The settings, without an image and a command.</param>
    public Task<Container> CreateIdleAsync(string name, ContainerCreateRequest request, CancellationToken cancellation)
    {
        const string program = "/idle";
        var idle = request with
        {
            Image = "scratch",
            Cmd = [program, "--pause"],
            HostConfig = (request.HostConfig ?? new HostConfig()) with { AutoRemove = true, Init = false },
        };
        var file = new PrivateFile(Destination: program, Source: InitProgram.ExtractBuiltIn(_options.DataRoot));
        var empty = new Image { Id = "", Config = new ImageConfig() };
        return CreateAsync(name, idle, _ => empty, warnings: null, platform: null, [file], imageVolumes: false, cancellation);
    }

    private async Task<Container> CreateAsync(
        string name,
        ContainerCreateRequest request,
        Func<string, Image?> findImage,
        List<string>? warnings,
        ImagePlatform? platform,
        IReadOnlyList<PrivateFile>? privateFiles,
        bool imageVolumes,
        CancellationToken cancellation
    )
    {
        request = request.WithoutNulls();
        var asked = request.HostConfig ?? new HostConfig();
        HostConfigSupport.Check(request, asked);
        HostConfigSupport.CheckRemapped(asked, _options.Ids);
        var host = HostConfigDefaults.Apply(asked, _options with { Defaults = _defaults }, Cgroups, _index, warnings ?? []);
        NetworkFiles.CheckExtraHosts(host);
        LogOptions.Check(host.LogConfig!.Type!, host.LogConfig.Config);
        _options.Runtimes.Check(asked.Runtime);
        var reference = request.Image is { Length: > 0 } named ? named : throw EngineException.BadRequest("no command specified");
        var image = findImage(reference) ?? throw ImageStore.NoSuchImage(reference);
        if (platform?.Runs(image.Os, image.Architecture) == false)
        {
            throw EngineException.NotFound(
                $"image with reference {reference} was found but does not provide the specified platform ({platform})"
            );
        }

        var id = ContainerIds.New();
        var (config, command) = ImageDefaults.Apply(request, imageVolumes ? image.Config : image.Config with { Volumes = [] }, id[..12]);
        var ports = PortRequests.Of(config, host);
        warnings?.AddRange(PortRequests.Notices(ports, _network.Firewall));
        ContainerLinks.Check(host, _index);
        var networks = await ContainerNetworks.OfAsync(request, host, _network, cancellation);
        var mounts = BindSources.Cover(MountResolution.Of(config, BindSources.Apply(host), _options.DataRoot, VolumesFrom));
        name = _index.Reserve(isTaken => name.Length > 0 ? ContainerNames.Check(name) : ContainerNames.Generate(_random, isTaken), id);
        try
        {
            var resolved = mounts.Select(NameVolume).Select(WithImage).ToList();
            var record = new ContainerRecord
            {
                Id = id,
                Name = name,
                Created = _time.GetUtcNow(),
                ImageId = image.Id,
                Config = config,
                HostConfig = host with { NetworkMode = ContainerNetworks.Mode(host.NetworkMode) },
                NetworkingConfig = networks,
                Command = command,
                Mounts = [.. resolved.Select(m => m.Mount)],
                PrivateFiles = privateFiles ?? [],
                GuardedPorts = request.GuardedPorts ?? [.. ports.Select(PortRequests.KeyOf).Distinct()],
            };
            VolumeUsers.BeginCreation(record);
            await PrepareAsync(record, image, resolved, cancellation);
            var container = new Container(record, new ContainerState());
            _index.Add(container);
            Publish(container, "create");
            return container;
        }
        catch (Exception e)
        {
            _index.Release(name, id);
            if (e is EngineException { Status: 500 } && findImage(image.Id) is null)
            {
                throw ImageStore.NoSuchImage(reference); // removed with its layers in the meantime
            }

            throw;
        }
        finally
        {
            VolumeUsers.EndCreation(id);
        }
    }

    private async Task PrepareAsync(
        ContainerRecord record,
        Image image,
        List<MountResolution.Resolved> mounts,
        CancellationToken cancellation
    )
    {
        try
        {
            _store.Begin(record);
            _rootfs.Create(record.Id, image.DiffIds);
            _imageMounts.Create(record);
            foreach (var bind in mounts.Where(m => m.MakeSource))
            {
                MakeSource(bind.Mount.Source);
            }

            var volumes = mounts.Where(m => m.Create is not null).ToList();

            // The image already contains its own working directory.
            var workingFolder = record.Config.WorkingDir != image.Config.WorkingDir ? record.Config.WorkingDir : null;
            var mounted = workingFolder is not null || volumes.Exists(v => v.CopyUp) ? _rootfs.Mount(record.Id) : "";
            if (workingFolder is not null)
            {
                RootedDirectories.Make(mounted, workingFolder, _options.Ids.Root);
            }

            foreach (var volume in volumes)
            {
                Volumes.Create(volume.Create!, volume.Mount.Anonymous);
                if (volume.CopyUp)
                {
                    _volumeMounts.Acquire(record.Id, [volume.Mount.Name]);
                    await _copyUp.FillAsync(mounted, volume.Mount.Destination, volume.Mount.Source, volume.Mount.Subpath, cancellation);
                }
            }

            _store.Commit(record.Id);
        }
        catch
        {
            await _teardown.DestroyAsync(record, removeVolumes: true, shimGone: null, CancellationToken.None);
            throw;
        }
        finally
        {
            _volumeMounts.Release(record.Id);
        }
    }

    /// <summary>Creates the source folder of a bind mount and its missing parents, owned by the containers' root.</summary>
    private void MakeSource(string folder)
    {
        if (!Path.Exists(folder))
        {
            MakeSource(Path.GetDirectoryName(folder)!);
            Directory.CreateDirectory(folder);
            FileOwner.Set(folder, _options.Ids.Root);
        }
    }

    /// <summary>Returns a container named by `--volumes-from`.</summary>
    /// <exception cref="EngineException">400: no such container.</exception>
    private Container VolumesFrom(string name) => _index.TryGet(name) ?? throw EngineException.BadRequest($"No such container: {name}");

    private MountResolution.Resolved WithImage(MountResolution.Resolved resolved) =>
        resolved.Mount.Kind == MountKind.Image
            ? resolved with
            {
                Mount = resolved.Mount with
                {
                    Source = (_images.Find(resolved.Mount.Name) ?? throw ImageStore.NoSuchImage(resolved.Mount.Name)).Id,
                },
            }
            : resolved;

    /// <summary>
    /// Names an anonymous volume and resolves the path of its data, so that the record is complete before anything is
    /// created.
    /// </summary>
    private MountResolution.Resolved NameVolume(MountResolution.Resolved resolved)
    {
        if (resolved.Create is null)
        {
            return resolved;
        }

        var name = resolved.Mount.Anonymous ? VolumeStore.AnonymousName() : resolved.Mount.Name;
        return resolved with
        {
            Mount = resolved.Mount with { Name = name, Source = Volumes.DataPath(name) },
            Create = resolved.Create with { Name = name },
        };
    }
}
