using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Model.Templates;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>A bind mount or a volume of a service, as the compose file has it.</summary>
/// <param name="Path">The source of a bind mount.</param>
internal sealed record MountUse(StackService Service, StackMount Details, Mount Mount, ProjectPath? Path)
{
    internal bool Writes => Mount.ReadOnly != true;

    internal string Target => Mount.Target!;

    internal ServiceSpec Spec => Service.Spec;

    internal MountClass Class => Spec.ClassOf(Mount);

    internal static IEnumerable<MountUse> Of(Stack stack) =>
        from service in stack.Services
        from mount in service.Spec.Mounts().Where(mount => mount.Type is "bind" or "volume")
        from details in service.Mounts.Where(details => details.Target == mount.Target).TakeLast(1)
        let isPath = mount.Type == "bind" && !mount.Source!.Contains("{{", StringComparison.Ordinal)
        let path = isPath ? new ProjectPath(stack.Name, stack.Folder!, System.IO.Path.TrimEndingDirectorySeparator(mount.Source!)) : null
        select new MountUse(service, details, mount, path);

    /// <summary>Returns the entry of `volumes` that declares a kind for this mount.</summary>
    internal string LineFor(SourceKind kind)
    {
        var line = $"{Path}:{Target}:{(Writes ? "" : "ro,")}{Model.MountRecord.NameOf(kind)}".Replace("$", "$$", StringComparison.Ordinal);
        return line.Contains(" #", StringComparison.Ordinal) ? $"'{line.Replace("'", "''", StringComparison.Ordinal)}'" : line;
    }
}
