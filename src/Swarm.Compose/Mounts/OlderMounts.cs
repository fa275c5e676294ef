namespace Swarm.Compose.Mounts;

/// <summary>Gives a record to each mount of a version that recorded no kinds, so that no rule needs to know of such versions.</summary>
internal static class OlderMounts
{
    /// <summary>Returns <c>null</c> for a bind mount that has only ever shown an empty directory in place of the client's files.</summary>
    internal static PlacedMount? Convert(PlacedMount mount, StackState state, List<MountUse> uses)
    {
        if (
            !mount.IsUnrecorded
            || uses.FindAll(use => mount.Source == use.Path?.Full || mount.Source == $"{use.Path}") is not [{ Path: { } path }, ..] same
        )
        {
            return mount;
        }

        // Those versions did not note which files a volume began with, so no edit can be told once its secret is gone.
        return mount.Home switch
        {
            OnNode when state.IsOnlyOnClient(path, same.Exists(use => use.Details.IsRelative)) => null,
            InVolume volume when state.OnClient(path).IsPlaceholder || state.FactsOf(volume)!.HasUnknownOrigin => mount with
            {
                Kind = Model.SourceKind.Data,
            },
            _ => mount,
        };
    }
}
