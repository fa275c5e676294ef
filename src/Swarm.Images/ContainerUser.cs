using System.Globalization;
using Swarm.Linux;

namespace Swarm.Images;

/// <summary>Resolves the user of a container's process with the container's own passwd(5) and group(5).</summary>
public static class ContainerUser
{
    /// <summary>The variable of a user without an account.</summary>
    public const string NoHome = "HOME=/";

    private const int MaximumFile = 4 << 20;

    /// <param name="user">A user, optionally with a group, each by name or id; empty for root.</param>
    /// <param name="groups">Additional groups, by name or id.</param>
    /// <exception cref="EngineException">400: no such user or group.</exception>
    public static OciUser Resolve(string rootfs, string user, IReadOnlyList<string>? groups)
    {
        var parts = user.Split(':', 2);
        var name = parts[0].Length == 0 ? "0" : parts[0];
        var isNumber = TryId(name, out var uid);
        // A number is always a uid, even if it is also the name of another user.
        var key = isNumber ? 2 : 0;
        var account = ReadTable(rootfs, "/etc/passwd").FirstOrDefault(f => f.Length >= 4 && f[key] == name);
        if (!isNumber && !TryId(account?[2] ?? name, out uid))
        {
            throw Unknown("user", account?[2] ?? name, "passwd", Model.TaskObstacle.NoUser);
        }

        var groupTable = ReadTable(rootfs, "/etc/group").Where(f => f.Length >= 3).ToList();
        uint gid = 0;
        if (parts.Length == 2 && parts[1].Length > 0)
        {
            gid = GroupId(groupTable, parts[1]);
        }
        else if (account is not null)
        {
            TryId(account[3], out gid);
        }

        var additional = new SortedSet<uint>();
        if (account is not null && parts.Length == 1)
        {
            foreach (var group in groupTable.Where(f => f.Length >= 4 && f[3].Split(',').Contains(account[0])))
            {
                if (TryId(group[2], out var id))
                {
                    additional.Add(id);
                }
            }
        }

        foreach (var group in groups ?? [])
        {
            additional.Add(GroupId(groupTable, group));
        }

        additional.Add(gid);
        return new OciUser(uid, gid, [.. additional]);
    }

    /// <summary>Adds HOME=/ for a user without an account, like runc. crun sets HOME only for the users of passwd.</summary>
    public static IReadOnlyList<string> WithHome(IReadOnlyList<string> environment, string rootfs, uint uid) =>
        environment.Any(entry => entry.StartsWith("HOME=", StringComparison.Ordinal))
        || ReadTable(rootfs, "/etc/passwd").Any(f => f.Length >= 6 && TryId(f[2], out var id) && id == uid)
            ? environment
            : [.. environment, NoHome];

    private static uint GroupId(List<string[]> table, string name)
    {
        var id = TryId(name, out _) ? name : table.FirstOrDefault(f => f[0] == name)?[2] ?? name;
        if (!TryId(id, out var gid))
        {
            throw Unknown("group", id, "group", Model.TaskObstacle.NoGroup);
        }

        return gid;
    }

    private static EngineException Unknown(string kind, string name, string file, Model.TaskObstacle obstacle) =>
        long.TryParse(name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
            ? EngineException.BadRequest($"uids and gids must be in range 0-{int.MaxValue}")
            : new(400, $"unable to find {kind} {name}: no matching entries in {file} file") { Obstacle = obstacle };

    private static IEnumerable<string[]> ReadTable(string rootfs, string path) =>
        RootedPath.ReadLines(rootfs, path, MaximumFile).Where(line => line.Length > 0 && line[0] != '#').Select(line => line.Split(':'));

    private static bool TryId(string text, out uint id) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out id) && id <= int.MaxValue;
}

public sealed record OciUser(uint Uid, uint Gid, IReadOnlyList<uint> AdditionalGids);
