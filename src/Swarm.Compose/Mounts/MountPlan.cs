using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Mounts;

/// <summary>Turns the bind mounts of a project into volumes, and into secrets with the archives of its files.</summary>
internal sealed class MountPlan
{
    /// <summary>The mode of a reference to an archive says only whether the mount is writable.</summary>
    private const uint ReadOnly = 0b100_000_000,
        Writable = 0b110_000_000;

    private readonly Stack _stack;
    private readonly List<BindUse> _uses;
    private readonly HashSet<string> _bound;
    private readonly Action<string> _warn;
    private readonly List<string> _problems = [];
    private readonly Dictionary<string, StackFile> _archives = [];

    internal MountPlan(Stack stack, IReadOnlyList<Service> deployed, Action<string> warn)
    {
        (_stack, _warn) = (stack, warn);
        _uses = stack.Folder is null ? [] : [.. BindUse.Of(stack, deployed)];
        var mounts = deployed.SelectMany(service => service.Spec?.TaskTemplate?.ContainerSpec?.Mounts ?? []);
        _bound = [.. mounts.Where(mount => mount.Type == "bind").Select(mount => Path.TrimEndingDirectorySeparator(mount.Source!))];
    }

    /// <summary>What the nodes must be asked, or <c>null</c> if the stack has no bind mounts.</summary>
    internal StackPathsRequest? Question
    {
        get
        {
            var paths = _uses.Select(use => use.Path).Distinct().ToList();
            var former = _uses.Select(use => use.DeployedMount).Where(mount => mount?.Type == "bind").Select(mount => mount!.Source!);
            var volumes = paths.SelectMany(path => path.Parents.Prepend(path).Select(one => one.FolderVolume).Append(path.FileVolume));
            return paths.Count == 0 ? null : new([.. paths.Select(path => path.Full).Union(former)], [.. volumes.Distinct()]);
        }
    }

    /// <summary>Says where the writes of tasks go.</summary>
    internal List<string> Notes { get; } = [];

    /// <exception cref="ComposeException">Sources cannot reach their tasks. The message has a line for each.</exception>
    internal Stack Apply(StackPaths survey)
    {
        var rules = new MountRules(survey, _bound, _warn, _problems.Add);
        foreach (var source in _uses.GroupBy(use => use.Path).OrderBy(source => source.Key.Full.Length))
        {
            rules.Decide(source.Key, [.. source]);
        }

        foreach (var volume in rules.Homes.Values.OfType<InVolume>().Distinct())
        {
            Notes.Add($"The data of {volume.Root} is in volume {volume.Name}");
            if (rules.HasData(volume.Name) && volume.Root.HasContent)
            {
                _warn(
                    $"{volume.Root} is not sent, because tasks have written to its volume, so your changes do not arrive. To send them, "
                        + $"add :ro to the mount, or {Model.VolumeLabel.Name}=disposable to deploy.labels"
                );
            }
        }

        foreach (var use in _uses.DistinctBy(use => use.Path))
        {
            WarnIfSeparate(use, rules);
        }

        var files = _uses.Where(use =>
            use is { Writes: true, Path.MayHoldData: false } && rules.Homes.GetValueOrDefault(use.Path) is InCopy
        );
        if (string.Join(", ", files.Select(use => use.Path).Distinct()) is { Length: > 0 } copies)
        {
            Notes.Add($"What a task writes to {copies} ends with it. Mount a directory for data, or add :ro");
        }

        List<StackService> services = [.. _stack.Services.Select(service => Rewrite(service, rules))];
        if (_problems.Count > 0)
        {
            throw new ComposeException(string.Join('\n', _problems.Distinct()));
        }

        return _stack with
        {
            Services = services,
            Secrets = [.. _stack.Secrets, .. _archives.Values],
        };
    }

    /// <summary>On one machine, a file of a directory and the target of a link show what is written through another mount.</summary>
    private void WarnIfSeparate(BindUse use, MountRules rules)
    {
        var (path, home) = (use.Path, rules.Homes.GetValueOrDefault(use.Path));
        var other = rules.Homes.FirstOrDefault(entry => entry.Value is InVolume && entry.Value != home && Overlaps(entry.Key)).Key;
        if (home is InCopy or InVolume && other is not null)
        {
            _warn($"{use.Bind.Place}: {path} does not show what tasks write to {other}. If it must, mount {other} instead");
        }

        bool Overlaps(ProjectPath written) => written.Real == path.Real || (home is InCopy && written.Contains(path.Full));
    }

    private StackService Rewrite(StackService service, MountRules rules)
    {
        var uses = _uses.FindAll(use => use.Service.Key == service.Key && rules.Homes.GetValueOrDefault(use.Path) is InCopy or InVolume);
        if (uses.Count == 0)
        {
            return service;
        }

        var container = service.Spec.TaskTemplate!.ContainerSpec!;
        List<Mount> mounts = [.. container.Mounts!.Except(uses.Select(use => use.Mount))];
        List<SecretReference> secrets = [.. container.Secrets ?? []];
        var nested = uses.SelectMany(use => Nested(use, rules))
            .ExceptBy(container.Mounts!.Select(mount => mount.Target!.TrimEnd('/')), use => use.Mount.Target);
        foreach (var use in uses.Concat(nested))
        {
            var volume = rules.Homes[use.Path] as InVolume;
            if (ArchiveOf(use, volume, rules) is { } archive)
            {
                var file = new FileTarget
                {
                    Name = use.Mount.Target,
                    UID = "0",
                    GID = "0",
                    Mode = use.Writes ? Writable : ReadOnly,
                };
                secrets.Add(new SecretReference { SecretName = archive, File = file });
            }

            if (volume is not null)
            {
                mounts.Add(MountOf(use, volume));
            }
            else if (!use.Path.Exists)
            {
                mounts.Add(
                    new Mount
                    {
                        Type = "tmpfs",
                        Target = use.Mount.Target,
                        ReadOnly = true,
                    }
                );
            }
        }

        var labels = new Dictionary<string, string?>(container.Labels!)
        {
            [Model.ProjectLabels.Mounts] = string.Join(", ", uses.Select(use => $"{use.Path}").Distinct().Order(StringComparer.Ordinal)),
        };
        if (uses[0].Consent is { } consent)
        {
            labels[Model.VolumeLabel.Name] = consent;
        }

        container = container with { Mounts = mounts, Secrets = secrets, Labels = labels };
        return service with { Spec = service.Spec with { TaskTemplate = service.Spec.TaskTemplate with { ContainerSpec = container } } };
    }

    /// <summary>Returns mounts for the volumes that are inside a mounted directory, where a single machine would show them.</summary>
    private IEnumerable<BindUse> Nested(BindUse outer, MountRules rules) =>
        from inner in VolumesIn(outer.Path, rules)
        let target = $"{outer.Mount.Target!.TrimEnd('/')}/{Path.GetRelativePath(outer.Path.Full, inner.Full)}"
        select outer with
        {
            Path = inner,
            Mount = outer.Mount with { Target = target },
        };

    private IEnumerable<ProjectPath> VolumesIn(ProjectPath folder, MountRules rules) =>
        from home in rules.Homes
        where home.Key == (home.Value as InVolume)?.Root && home.Key != folder && folder.Contains(home.Key.Full)
        where _uses.TrueForAll(use => use.Path != folder || use.IsSingle)
        select home.Key;

    private Mount MountOf(BindUse use, InVolume volume)
    {
        var subpath = volume.IsFile ? Path.GetFileName(use.Path.Full) : Path.GetRelativePath(volume.Root.Full, use.Path.Full);
        return new Mount
        {
            Type = "volume",
            Source = volume.Name,
            Target = use.Mount.Target,
            ReadOnly = use.Mount.ReadOnly,
            VolumeOptions = new VolumeOptions
            {
                NoCopy = true,
                Subpath = subpath == "." ? null : subpath,
                Labels = LabelsOf(volume.Root),
            },
        };
    }

    /// <summary>Returns the key of the secret with the files of a mount, if it has one.</summary>
    private string? ArchiveOf(BindUse use, InVolume? volume, MountRules rules)
    {
        var path = volume?.Root ?? use.Path;
        var (key, labels) = ($"{path}", LabelsOf(path));
        if (!path.Exists || (volume is not null && rules.HasData(volume.Name)))
        {
            // The service keeps its version, because another would replace its tasks for nothing.
            var kept = use.SentBefore(use.Mount.Target!, path);
            return kept is null ? null : (_archives[kept] = new StackFile(kept, kept, null, labels, null)).Key;
        }

        try
        {
            if (!_archives.ContainsKey(key))
            {
                labels[StackLabels.Key] = key;
                _archives[key] = new StackFile(
                    key,
                    path.SecretName,
                    path.Pack([.. VolumesIn(path, rules).Select(inner => inner.Full)]),
                    labels,
                    null
                );
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _problems.Add(
                $"{use.Bind.Place}: cannot send {path}: {e.Message}. Mount only what the task needs, build it into the image, "
                    + "or put it on the nodes and write an absolute path"
            );
        }

        return key;
    }

    private Dictionary<string, string?> LabelsOf(ProjectPath path) =>
        StackLabels.With(_stack.Name, new Dictionary<string, string?> { [Model.ProjectLabels.Path] = $"{path}" });
}
