using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Linux;

namespace Swarm.Daemon;

/// <summary>
/// Records that this node belongs to a cluster, and its addresses. Written last when joining and deleted first when
/// leaving. A crash in between leaves a node that is in no cluster, and a directory that the next start empties.
/// </summary>
/// <param name="AdvertiseWish">
/// Requested address or interface, or empty for automatic detection. `null` in records of versions that did not store it.
/// </param>
/// <param name="AdvertiseIsLocal">The advertised address belongs to this machine, not to a NAT device in front of it.</param>
internal sealed record NodeRecord(
    string NodeId,
    string ClusterId,
    string ListenAddress,
    string AdvertiseAddress,
    string DataPathAddress,
    string? AdvertiseWish = null,
    bool AdvertiseIsLocal = true
)
{
    private const string FileName = "node.json";

    internal static NodeRecord? Load(string directory)
    {
        var path = Path.Combine(directory, FileName);
        var record = DamagedFile.Read(path, NodeRecordJson.Default.NodeRecord, static _ => true);
        if (record is null && File.Exists(path))
        {
            throw new InvalidDataException($"{path} is damaged: put back a copy, or run `swarm leave --force` and join again");
        }

        return record;
    }

    internal void Save(string directory) =>
        DurableFile.Write(Path.Combine(directory, FileName), JsonSerializer.SerializeToUtf8Bytes(this, NodeRecordJson.Default.NodeRecord));

    /// <summary>
    /// Returns the address to dial for <paramref name="address"/>. Behind a NAT or a port mapping, this node may be
    /// unable to reach its own advertised address, so it dials its listen port instead.
    /// </summary>
    internal string AddressToDial(string address)
    {
        var listen = IPEndPoint.Parse(ListenAddress);
        if (address != AdvertiseAddress || (AdvertiseIsLocal && address.EndsWith($":{listen.Port}", StringComparison.Ordinal)))
        {
            return address;
        }

        return listen.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, listen.Port).ToString()
            : listen.Address.Equals(IPAddress.IPv6Any) ? new IPEndPoint(IPAddress.IPv6Loopback, listen.Port).ToString()
            : ListenAddress;
    }

    internal static void Delete(string directory)
    {
        File.Delete(Path.Combine(directory, FileName));
        DurableFile.SyncDirectory(directory);
    }
}

[JsonSerializable(typeof(NodeRecord))]
internal sealed partial class NodeRecordJson : JsonSerializerContext;
