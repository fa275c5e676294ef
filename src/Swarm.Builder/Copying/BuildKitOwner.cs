using System.Globalization;
using Swarm.Linux;

namespace Swarm.Builder.Copying;

/// <summary>
/// Resolves the owner of new files, USER[:GROUP], like BuildKit: with the image's passwd(5) and group(5). Without a group,
/// the name of a user includes the user's own group, and an id is also that of the group.
/// </summary>
internal static class BuildKitOwner
{
    /// <summary>Maximum size of passwd and group in bytes, the same as BuildKit's.</summary>
    private const int MaxSize = 10 << 20;

    /// <summary>Returns whether the owner depends on passwd or group.</summary>
    public static bool HasNames(string owner) => owner.Split(':', 2).Any(part => !TryId(part, out _));

    /// <summary>Returns root in place of an unknown user, and the user's group in place of an unknown group.</summary>
    /// <param name="isKnown">Whether the image has both names.</param>
    public static (uint Uid, uint Gid) Of(string root, string owner, out bool isKnown)
    {
        var parts = owner.Split(':', 2);
        var user = User(root, parts[0]);
        var group = parts.Length == 1 ? user?.Gid : Group(root, parts[1]);
        isKnown = user is not null && group is not null;
        return (user?.Uid ?? 0, group ?? user?.Gid ?? 0);
    }

    private static (uint Uid, uint Gid)? User(string root, string name) =>
        TryId(name, out var id) ? (id, id)
        : Find(root, "/etc/passwd", name) is [_, _, var uid, var gid, ..] && TryId(uid, out id) && TryId(gid, out var group) ? (id, group)
        : null;

    private static uint? Group(string root, string name) =>
        TryId(name, out var id) || (Find(root, "/etc/group", name) is [_, _, var gid, ..] && TryId(gid, out id)) ? id : null;

    private static string[]? Find(string root, string path, string name) =>
        RootedPath.ReadLines(root, path, MaxSize).Select(line => line.Split(':')).FirstOrDefault(fields => fields[0] == name);

    /// <summary>Parses an id. An empty text and "root" stand for 0, even if the image has no passwd.</summary>
    private static bool TryId(string text, out uint id)
    {
        id = 0;
        return text is "" or "root" || (uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out id) && id <= int.MaxValue);
    }
}
