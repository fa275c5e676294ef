namespace Swarm.Networking.Nftables;

/// <summary>nft refused a transaction. Nothing was applied.</summary>
public sealed class NftException(string message) : IOException(message);
