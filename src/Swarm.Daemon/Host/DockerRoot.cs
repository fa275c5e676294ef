namespace Swarm.Daemon.Host;

/// <summary>Recognizes a data root of Docker. It has directories with the same names as ours, in other formats.</summary>
internal static class DockerRoot
{
    private const string DockerMembership = "swarm/docker-state.json";

    private static readonly string[] DockerSigns = ["volumes/metadata.db", "network/files/local-kv.db", "image/overlay2", "overlay2/l"];

    /// <summary>Every release creates these at its first start.</summary>
    private static readonly string[] OwnSigns = ["daemon.lock", "rootfs/.ground"];

    /// <summary>Only reads. Earlier versions started on Docker's roots, and such a root still opens, because it has our data too.</summary>
    /// <exception cref="IOException">The data root belongs to Docker.</exception>
    internal static void Refuse(string dataRoot)
    {
        var isOurs = OwnSigns.Any(sign => Path.Exists(Path.Combine(dataRoot, sign)));
        var roots = Folders(dataRoot).Where(IsRemapped).Prepend(dataRoot);
        if (roots.SelectMany(root => Signs(root, isOurs)).FirstOrDefault(Path.Exists) is { } found)
        {
            throw new IOException(
                $"{dataRoot} is a data root of Docker (it has {Path.GetRelativePath(dataRoot, found)}), which Swarm cannot open, "
                    + "and has left unchanged: choose an empty directory with --data-root"
            );
        }
    }

    private static List<string> Signs(string root, bool isOurs)
    {
        List<string> signs = [];
        if (!isOurs)
        {
            signs.AddRange(DockerSigns.Select(sign => Path.Combine(root, sign)));
            signs.AddRange(Folders(Path.Combine(root, "image")).Select(driver => Path.Combine(driver, "repositories.json")));
            signs.AddRange(Folders(Path.Combine(root, "containers")).Select(container => Path.Combine(container, "config.v2.json")));
        }

        // Earlier versions deleted this file, so Docker has used the root after them. Its node's keys have the same paths as ours.
        if (!File.Exists(Path.Combine(root, "swarm", "node.json")))
        {
            signs.Add(Path.Combine(root, DockerMembership));
        }

        return signs;
    }

    /// <summary>With --userns-remap, the data is in the directory UID.GID.</summary>
    private static bool IsRemapped(string folder) =>
        Path.GetFileName(folder).Split('.') is [var user, var group] && uint.TryParse(user, out _) && uint.TryParse(group, out _);

    private static string[] Folders(string parent) => Directory.Exists(parent) ? Directory.GetDirectories(parent) : [];
}
