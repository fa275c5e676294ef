using Swarm.Rpc.Volumes;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Hosting;

internal sealed partial class RpcCalls
{
    private IVolumeHost Volumes => Available(services().Volumes);

    /// <summary>Workers may only read what a manager has offered to them.</summary>
    private void BindVolumes()
    {
        Unary(VolumeMethods.List, CallPolicy.Manager, (_, query, _, token) => Volumes.ListAsync(query, token));
        Unary(VolumeMethods.Offer, CallPolicy.Manager, (_, offer, _, token) => Volumes.OfferAsync(offer, token));
        Unary(VolumeMethods.Pull, CallPolicy.Manager, (_, pull, _, token) => Volumes.PullAsync(pull, token));
        Unary(VolumeMethods.Refresh, CallPolicy.Manager, (_, pass, _, token) => Volumes.RefreshAsync(pass, token));
        Unary(VolumeMethods.Change, CallPolicy.Manager, (_, change, _, token) => ChangeCopyAsync(change, token));
        Duplex(VolumeMethods.Import, CallPolicy.Manager, (_, messages, call) =>
            ByteCall.AnswerAsync<VolumeImport>(messages, (import, input, _, token) => Volumes.ImportAsync(import, input, token), call)
        );
        Duplex(VolumeMethods.Export, CallPolicy.Manager, (_, messages, call) =>
            ByteCall.AnswerAsync<VolumeExport>(messages, (export, _, output, token) => Volumes.ExportAsync(export, output, token), call)
        );
        Duplex(VolumeMethods.Fill, CallPolicy.Manager, (_, messages, call) =>
            ByteCall.AnswerAsync<DataFill>(messages, FillDataAsync, call)
        );
        Duplex(VolumeMethods.Send, CallPolicy.Node, (caller, messages, call) =>
            ByteCall.AnswerAsync<VolumePull>(
                messages,
                (pull, input, output, token) => Volumes.SendAsync(caller.NodeId, pull, input, output, token),
                call
            )
        );
    }

    private async Task FillDataAsync(DataFill fill, Stream archive, Stream answer, CancellationToken cancellation)
    {
        var isFilled = await Volumes.TryFillAsync(fill, archive, cancellation);
        await answer.WriteAsync(new[] { Convert.ToByte(isFilled) }, cancellation);
    }

    private async Task<CopyChanged> ChangeCopyAsync(CopyChange change, CancellationToken cancellation)
    {
        await Volumes.ChangeAsync(change, cancellation);
        return new CopyChanged();
    }
}
