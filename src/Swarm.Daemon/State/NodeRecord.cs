using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Linux;
using Swarm.Security.Certificates;

namespace Swarm.Daemon.State;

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
    internal const string FileName = "node.json";

    /// <summary>Without it, a lost record would look like a leave, whose cleanup deletes the node's tasks and the Raft log.</summary>
    private const string SpareName = "node.spare";

    /// <exception cref="InvalidDataException">The record is damaged, and has no sound spare.</exception>
    internal static NodeRecord? Load(string directory)
    {
        var path = Path.Combine(directory, FileName);

        // The leave of an earlier version deletes the certificate, but not the spare.
        var hasCertificate = File.Exists(Path.Combine(directory, "certificates", NodeCredentials.CertificateFile));
        var record = Read(path) ?? (hasCertificate ? Read(Path.Combine(directory, SpareName)) : null);
        if (record is null && File.Exists(path))
        {
            throw new InvalidDataException($"{path} is damaged");
        }

        return record;
    }

    /// <summary>Writes the record and its spare, unless they are the same already.</summary>
    internal void Save(string directory)
    {
        foreach (var path in new[] { FileName, SpareName }.Select(name => Path.Combine(directory, name)))
        {
            if (DamagedFile.ReadOrKeep(path, NodeRecordJson.Default.NodeRecord, IsValid) != this)
            {
                DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(this, NodeRecordJson.Default.NodeRecord));
            }
        }
    }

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
        foreach (var name in new[] { SpareName, FileName })
        {
            File.Delete(Path.Combine(directory, name));
            DurableFile.SyncDirectory(directory);
        }
    }

    private static NodeRecord? Read(string path) => DamagedFile.Read(path, NodeRecordJson.Default.NodeRecord, IsValid);

    private static bool IsValid(NodeRecord record) => record is { NodeId: not null, ListenAddress: not null, AdvertiseAddress: not null };
}

[JsonSerializable(typeof(NodeRecord))]
internal sealed partial class NodeRecordJson : JsonSerializerContext;
