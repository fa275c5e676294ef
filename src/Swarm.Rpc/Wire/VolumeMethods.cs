using Grpc.Core;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Volumes;

namespace Swarm.Rpc.Wire;

/// <summary>The calls of <see cref="IVolumeHost"/>.</summary>
internal static class VolumeMethods
{
    private const string Service = "swarm.Volumes";

    internal static readonly Method<CopyQuery, CopyList> List = RpcMethods.Unary<CopyQuery, CopyList>(Service, "List");
    internal static readonly Method<VolumeOffer, OfferedVolume> Offer = RpcMethods.Unary<VolumeOffer, OfferedVolume>(Service, "Offer");
    internal static readonly Method<VolumePull, PassProgress> Pull = RpcMethods.Unary<VolumePull, PassProgress>(Service, "Pull");
    internal static readonly Method<StandbyPass, PassProgress> Refresh = RpcMethods.Unary<StandbyPass, PassProgress>(Service, "Refresh");
    internal static readonly Method<CopyChange, CopyChanged> Change = RpcMethods.Unary<CopyChange, CopyChanged>(Service, "Change");
    internal static readonly Method<OpaqueBytes, OpaqueBytes> Send = Bytes("Send");
    internal static readonly Method<OpaqueBytes, OpaqueBytes> Import = Bytes("Import");
    internal static readonly Method<OpaqueBytes, OpaqueBytes> Export = Bytes("Export");

    private static Method<OpaqueBytes, OpaqueBytes> Bytes(string name) =>
        new(MethodType.DuplexStreaming, Service, name, Marshallers.Opaque, Marshallers.Opaque);
}
