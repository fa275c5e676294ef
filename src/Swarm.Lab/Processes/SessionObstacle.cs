namespace Swarm.Lab.Processes;

/// <summary>Explains why unshare(1) made no user namespace. eng/preflight.sh does the same before a build.</summary>
internal static class SessionObstacle
{
    private static readonly (string Name, string Forbidding, string Allowing)[] Settings =
    [
        ("user.max_user_namespaces", "0", "15000"),
        ("kernel.unprivileged_userns_clone", "0", "1"),
        ("kernel.apparmor_restrict_unprivileged_userns", "1", "0"),
    ];

    /// <summary>Returns the first thing that is missing, with the command that supplies it.</summary>
    /// <param name="error">What unshare printed.</param>
    public static string Find(string error)
    {
        foreach (var (name, forbidding, allowing) in Settings)
        {
            if (Lines("/proc/sys/" + name.Replace('.', '/')).Contains(forbidding))
            {
                return $"user namespaces (sudo sysctl {name}={allowing})";
            }
        }

        if (error.Contains("--map-auto", StringComparison.Ordinal))
        {
            return "util-linux 2.38, which newer distributions have";
        }

        if (!IsInstalled("newuidmap"))
        {
            return $"newuidmap (sudo {InstallCommand()})";
        }

        string[] user = [Environment.UserName, $"{Linux.FileOwner.OfProcess.Uid}"];
        foreach (var kind in (string[])["subuid", "subgid"])
        {
            var ranges = Lines("/etc/" + kind).Select(line => line.Split(':')).ToList();
            if (!ranges.Exists(range => user.Contains(range[0])))
            {
                var free = ranges.Select(EndOf).Append(100_000).Max();
                return $"a line in /etc/{kind} (sudo usermod --add-{kind}s {free}-{free + ushort.MaxValue} {user[0]})";
            }
        }

        return $"user namespaces, which a container gets with --privileged ({error})";
    }

    private static string InstallCommand()
    {
        if (IsInstalled("dnf"))
        {
            return "dnf install shadow-utils";
        }

        return IsInstalled("pacman") ? "pacman -S shadow" : "apt-get install uidmap";
    }

    private static long EndOf(string[] range) =>
        range.Length == 3 && long.TryParse(range[1], out var first) && long.TryParse(range[2], out var count) ? first + count : 0;

    private static bool IsInstalled(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, program)));

    private static string[] Lines(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // this system lacks the file, or shows it only to root
        }
    }
}
