using Grpc.Core;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Volumes;

namespace Swarm.Rpc.Wire;

/// <summary>The calls of <see cref="IVolumeHost"/>.</summary>
internal static class VolumeMethods
{
    private const string Service = "swarm.Volumes";

    internal static readonly RpcMethod<CopyQuery, CopyList> List = RpcMethods.Unary<CopyQuery, CopyList>(Service, "List");
    internal static readonly RpcMethod<VolumeOffer, OfferedVolume> Offer = RpcMethods.Unary<VolumeOffer, OfferedVolume>(Service, "Offer");
    internal static readonly RpcMethod<VolumePull, PassProgress> Pull = RpcMethods.Unary<VolumePull, PassProgress>(Service, "Pull");
    internal static readonly RpcMethod<StandbyPass, PassProgress> Refresh = RpcMethods.Unary<StandbyPass, PassProgress>(Service, "Refresh");
    internal static readonly RpcMethod<CopyChange, CopyChanged> Change = RpcMethods.Unary<CopyChange, CopyChanged>(Service, "Change");
    internal static readonly RpcMethod<OpaqueBytes, OpaqueBytes> Send = Bytes("Send");
    internal static readonly RpcMethod<OpaqueBytes, OpaqueBytes> Import = Bytes("Import");
    internal static readonly RpcMethod<OpaqueBytes, OpaqueBytes> Export = Bytes("Export");
    internal static readonly RpcMethod<OpaqueBytes, OpaqueBytes> Fill = Bytes("Fill");

    private static RpcMethod<OpaqueBytes, OpaqueBytes> Bytes(string name) =>
        new(MethodType.DuplexStreaming, Service, name, Marshallers.Opaque, Marshallers.Opaque);
}
