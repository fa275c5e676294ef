namespace Swarm.Model;

/// <summary>Reads the options of the local driver, which describe a file system as mount(8) does.</summary>
public readonly record struct VolumeDevice(IReadOnlyDictionary<string, string> Options)
{
    /// <summary>The path that the volume binds, or <c>null</c>. The kernel ignores the type of a bind mount.</summary>
    public string? BoundPath => Flags.Any(flag => flag is "bind" or "rbind") ? Options.GetValueOrDefault("device") : null;

    public bool IsReadOnly => Flags.LastOrDefault(flag => flag is "ro" or "rw") == "ro";

    public MountPlace Place
    {
        get
        {
            if (Options.Count == 0)
            {
                return MountPlace.Volume;
            }

            return BoundPath is null ? FileSystems.PlaceOf(Options.GetValueOrDefault("type", "")) : MountPlace.Path;
        }
    }

    private string[] Flags => Options.GetValueOrDefault("o")?.Split(',') ?? [];
}
