using System.ComponentModel;
using System.Diagnostics;
using Swarm.Linux;

namespace Swarm.Networking.Nftables;

/// <summary>Applies one transaction with a new process (<c>nft -f -</c>), which takes about 16 ms. For whole tables.</summary>
public static class NftOneShot
{
    /// <param name="ns">The namespace of the tables.</param>
    /// <exception cref="NftException">nft refused the transaction. Nothing was applied.</exception>
    public static async Task ApplyAsync(NetworkNamespace ns, string transaction, CancellationToken cancellation)
    {
        using var process = Start(ns);
        var errors = process.StandardError.ReadToEndAsync(cancellation);
        try
        {
            await process.StandardInput.WriteAsync(transaction.AsMemory(), cancellation);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // nft ended before it read everything. Its exit code and output tell why.
        }

        var text = await errors;
        await process.WaitForExitAsync(cancellation);
        if (process.ExitCode != 0)
        {
            throw NftRefusal.Of(text);
        }
    }

    private static Process Start(NetworkNamespace ns)
    {
        try
        {
            return ns.Start(new ProcessStartInfo("nft", ["-f", "-"]) { RedirectStandardInput = true, RedirectStandardError = true });
        }
        catch (Win32Exception error)
        {
            throw new NftException($"cannot start nft ({error.Message}); install the package nftables");
        }
    }
}
