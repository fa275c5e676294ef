using Microsoft.Extensions.Logging;
using Swarm.Linux;

namespace Swarm.Networking.Nftables;

/// <summary>Remains for programs that use it, and passes each change to <see cref="NftOneShot"/>.</summary>
public sealed class NftCoprocess : IAsyncDisposable
{
    private readonly NetworkNamespace _ns;

    public NftCoprocess(NetworkNamespace ns, TimeProvider time, ILogger<NftCoprocess> logger) => _ns = ns;

    /// <summary>Is `null`, because no process outlives a change.</summary>
    public int? ProcessId { get; }

    /// <exception cref="NftException">nft refused the change. Nothing was applied.</exception>
    public Task ApplyAsync(string transaction, CancellationToken cancellation) =>
        NftOneShot.ApplyAsync(_ns, transaction + "\n", cancellation);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
