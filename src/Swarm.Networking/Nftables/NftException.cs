namespace Swarm.Networking.Nftables;

/// <summary>nft refused a transaction. Nothing was applied.</summary>
public sealed class NftException(string message) : IOException(message);

/// <summary>Remains for programs that catch it, and is never thrown.</summary>
public sealed class NftInterruptedException(string message, Exception? inner = null) : IOException(message, inner);
