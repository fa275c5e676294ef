using Swarm.Linux;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>
/// Refuses a kernel or an nft that is older than Swarm supports (docs/reference/installation.md). The engine does the same
/// for each container's runtime.
/// </summary>
internal static class OldestVersions
{
    private static readonly Version OldestKernel = new(5, 10),
        OldestNft = new(1, 0, 2);

    /// <exception cref="InvalidOperationException">The daemon cannot work on this machine.</exception>
    public static async Task RequireAsync(CancellationToken cancellation)
    {
        if ((OfKernel(Machine.ReadKernel()) ?? OfNft(await Machine.ReadNftVersionAsync(cancellation))) is { } problem)
        {
            throw new InvalidOperationException($"{problem.Text}: {problem.Advice}");
        }
    }

    /// <param name="release">As printed by `uname -r`.</param>
    public static Finding? OfKernel(string release) =>
        VersionText.Find(release) is { } version && version < OldestKernel
            ? Finding.Failure("kernel", $"Linux {release} is too old", $"install Linux {OldestKernel} or later, and reboot")
            : null;

    public static Finding? OfNft(Version? version) =>
        version is not null && version < OldestNft
            ? Finding.Failure("programs", $"nftables {version} is too old", $"install nftables {OldestNft} or later")
            : null;
}
