using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control.Requests;

/// <summary>Defines the differences between secrets and configs.</summary>
/// <param name="Name">Name used in messages.</param>
/// <param name="MaxSize">Exclusive upper limit of a value's size, in bytes.</param>
/// <param name="Find">Finds an object by its full id.</param>
/// <param name="References">Returns the references of this kind in a container spec.</param>
/// <param name="New">Creates a record from an id and a spec.</param>
public sealed record PayloadKind(
    string Name,
    int MaxSize,
    Func<StoreView, IEnumerable<IPayload>> All,
    Func<StoreView, string, IPayload?> Find,
    Func<StoreView, string, IPayload?> FindByName,
    Func<ContainerSpec, ImmutableArray<FileReference>> References,
    Func<string, PayloadSpec, IPayload> New
)
{
    public static readonly PayloadKind Secret = new(
        "secret",
        Model.Secret.SizeLimit,
        static view => view.Secrets,
        static (view, id) => view.Secrets.Find(id),
        static (view, name) => view.Secrets.FindByName(name),
        static container => container.Secrets,
        static (id, spec) =>
            new Secret
            {
                Id = id,
                Annotations = spec.Annotations,
                Data = spec.Data,
                Templating = spec.Templating,
            }
    );

    public static readonly PayloadKind Config = new(
        "config",
        Model.Config.SizeLimit,
        static view => view.Configs,
        static (view, id) => view.Configs.Find(id),
        static (view, name) => view.Configs.FindByName(name),
        static container => container.Configs,
        static (id, spec) =>
            new Config
            {
                Id = id,
                Annotations = spec.Annotations,
                Data = spec.Data,
                Templating = spec.Templating,
            }
    );
}

/// <param name="Data">The value. Never shown.</param>
/// <param name="Driver">Name of the plugin that provides the value; empty if the value is in the store.</param>
public sealed record PayloadSpec(Annotations Annotations, byte[] Data, string? Driver, DriverConfig? Templating)
{
    public override string ToString() => $"PayloadSpec {{ {Annotations.Name}, {Data.Length} bytes }}";
}
