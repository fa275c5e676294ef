using System.ComponentModel;
using Swarm.Linux;

namespace Swarm.Networking.Nftables;

/// <summary>Applies one transaction with a new process (<c>nft -f -</c>), which takes about 16 ms. For whole tables.</summary>
public static class NftOneShot
{
    /// <param name="ns">The namespace of the tables.</param>
    /// <exception cref="NftException">nft refused the transaction. Nothing was applied.</exception>
    public static async Task ApplyAsync(NetworkNamespace ns, string transaction, CancellationToken cancellation)
    {
        try
        {
            var call = new ProgramCall("nft", "-f", "-") { Input = transaction, Start = ns.Start };
            if (await call.RunAsync(cancellation) is { ExitCode: not 0 } result)
            {
                throw NftRefusal.Of(result.Error);
            }
        }
        catch (Win32Exception error)
        {
            throw new NftException($"cannot start nft ({error.Message}); install the package nftables");
        }
    }
}
