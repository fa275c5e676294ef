using Swarm.Compose.Tree;

namespace Swarm.Compose.Loading;

/// <summary>Removes services whose profiles are not active. `*` activates all profiles.</summary>
internal static class Profiles
{
    internal static ComposeMap Filter(ComposeMap root, IReadOnlySet<string> active)
    {
        if (root["services"] is not ComposeMap services)
        {
            return root;
        }

        return root.With("services", services.Select((_, service) => IsActive(service, active) ? service : null));
    }

    private static bool IsActive(ComposeValue service, IReadOnlySet<string> active) =>
        (service as ComposeMap)?["profiles"] is not ComposeList { Items.Count: > 0 } profiles
        || active.Contains("*")
        || profiles.Items.OfType<ComposeScalar>().Any(profile => active.Contains(profile.Text));
}
