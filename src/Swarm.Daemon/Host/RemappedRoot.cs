using System.Globalization;
using Swarm.Daemon.Options;
using Swarm.Images;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>
/// Applies `--userns-remap`, which maps the containers' root to an unprivileged user of this host. All data is then
/// kept in a separate directory below the data root, named after that user's IDs, because files with other owners could
/// not be used.
/// </summary>
internal static class RemappedRoot
{
    private const uint FirstId = 100_000,
        Count = 65_536;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <exception cref="EngineException">The user does not exist or has no subordinate IDs.</exception>
    /// <exception cref="IOException">The machine does not support user namespaces.</exception>
    internal static async Task<DaemonOptions> ApplyAsync(DaemonOptions options, SubordinateIds etc, CancellationToken cancellation)
    {
        if (options.UserNamespaceRemap.Length == 0)
        {
            return options;
        }

        if (options.UserNamespaceRemap == "default" && !etc.Exists(SubordinateIds.DefaultUser))
        {
            await AddDefaultUserAsync(cancellation);
        }

        var ids = etc.Of(options.UserNamespaceRemap);
        var (uid, gid) = ids.Root;
        if (uid == 0)
        {
            throw EngineException.BadRequest("userns-remap: root cannot be remapped to root: specify a user that has subordinate IDs");
        }

        Probe(Path.Combine(options.ExecRoot, "userns", "probe"), ids);
        var root = Path.Combine(options.DataRoot, string.Create(CultureInfo.InvariantCulture, $"{uid}.{gid}"));
        Directory.CreateDirectory(root, OwnerOnly);
        FileOwner.SetGroup(root, gid);
        File.SetUnixFileMode(root, OwnerOnly | UnixFileMode.GroupExecute);
        return options with { DataRoot = root, Ids = ids };
    }

    /// <summary>Creates and deletes a user namespace, so that an unsupported setup fails at startup and not with every container.</summary>
    private static void Probe(string path, IdMap ids)
    {
        UserNamespace.Create(path, ids.UidText, ids.GidText);
        UserNamespace.Delete(path);
    }

    /// <summary>Creates the same default user as Docker: a system user with the first free subordinate IDs.</summary>
    private static async Task AddDefaultUserAsync(CancellationToken cancellation)
    {
        var user = SubordinateIds.DefaultUser;
        await RunAsync(["/usr/sbin/useradd", "--system", "--user-group", "--no-create-home", "--shell", "/bin/false", user], cancellation);
        var uids = FreeRange("/etc/subuid");
        var gids = FreeRange("/etc/subgid");
        await RunAsync(["/usr/sbin/usermod", "--add-subuids", uids, "--add-subgids", gids, user], cancellation);
    }

    private static string FreeRange(string file)
    {
        var end = File.Exists(file)
            ? File.ReadLines(file)
                .Select(line => line.Split(':'))
                .Where(fields => fields.Length == 3)
                .Select(fields => uint.Parse(fields[1], CultureInfo.InvariantCulture) + uint.Parse(fields[2], CultureInfo.InvariantCulture))
                .DefaultIfEmpty(FirstId)
                .Max()
            : FirstId;
        var first = Math.Max(end, FirstId);
        return string.Create(CultureInfo.InvariantCulture, $"{first}-{first + Count - 1}");
    }

    private static async Task RunAsync(string[] command, CancellationToken cancellation)
    {
        if (!File.Exists(command[0]))
        {
            throw EngineException.BadRequest(
                $"userns-remap default: {command[0]} is not installed: create the user {SubordinateIds.DefaultUser} and its "
                    + "entries in /etc/subuid and /etc/subgid manually"
            );
        }

        var (status, text) = await ChildOutput.CollectAsync(
            output =>
                Task.FromResult(
                    ChildProcess.Start(
                        command[0],
                        command,
                        ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"],
                        [new(output, 1), new(output, 2)],
                        newSession: true
                    )
                ),
            cancellation
        );
        if (status.ExitCode != 0)
        {
            throw EngineException.BadRequest($"userns-remap default: {string.Join(' ', command)}: {text}");
        }
    }
}
