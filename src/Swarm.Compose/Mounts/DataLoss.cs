using Swarm.Compose.Conversion;

namespace Swarm.Compose.Mounts;

/// <summary>A way in which a plan would lose or corrupt data.</summary>
internal closed record DataLoss
{
    /// <summary>A service would no longer find the data of an earlier mount, its own or that of the service that it replaces.</summary>
    internal sealed record Detachment(StackService Service, PlacedMount Old, LossRemedy Remedy) : DataLoss;

    /// <summary>A service that has data becomes disposable.</summary>
    internal sealed record Disposal(StackService Service, PlacedMount Old) : DataLoss;

    /// <summary>A new mount names the data for which another source already stands.</summary>
    internal sealed record Namesake(PlacedMount Mount, PlacedMount Other) : DataLoss;

    /// <summary>A new mount writes to the data of a service that is not in the file.</summary>
    /// <param name="HasLeft">Whether that service is still deployed in this stack.</param>
    internal sealed record SecondWriter(PlacedMount Mount, string Writer, bool HasLeft) : DataLoss;

    /// <summary>The file moves data away from a service that the deployment leaves alone, and that therefore goes on writing.</summary>
    internal sealed record UnselectedWriter(PlacedMount Mount, string Writer) : DataLoss;
}

/// <summary>What a user can do about a <see cref="DataLoss.Detachment"/>.</summary>
internal enum LossRemedy
{
    /// <summary>The new source can stand for the data, and nothing else is lost by that.</summary>
    KeepData,

    /// <summary>Only a record is left of the mount, so no task can hand out its files.</summary>
    RestoreMount,

    /// <summary>An anonymous volume cannot pass to a service with another name.</summary>
    NameVolumeFirst,

    /// <summary>The mount is deployed, so it can stay, or its files can be copied.</summary>
    KeepMount,
}
