using System.Globalization;
using Grpc.Core;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Services;
using Swarm.BuildKit.Sessions;
using Swarm.Images;

namespace Swarm.BuildKit.Client;

/// <summary>Sends an archive that is the build context.</summary>
internal sealed class InputService(Stream? input) : Upload.UploadBase
{
    public override Task Pull(
        IAsyncStreamReader<BytesMessage> requestStream,
        IServerStreamWriter<BytesMessage> responseStream,
        ServerCallContext context
    ) =>
        Failures.RunAsync(async () =>
        {
            await using var daemon = new MessageConnection(requestStream, responseStream);
            await (input ?? throw EngineException.NotFound("the client offers no archive")).CopyToAsync(daemon, context.CancellationToken);
            return true;
        });
}

/// <summary>Receives the outputs of a build as archives.</summary>
internal static class OutputService
{
    /// <param name="outputs">Functions that read the archive, by the number of the output.</param>
    public static ServerServiceDefinition Of(IReadOnlyDictionary<int, Func<Stream, Task>> outputs) =>
        ServerServiceDefinition
            .CreateBuilder()
            .AddMethod(ClientSession.SendFile, (requests, _, context) => Failures.RunAsync(async () =>
                {
                    var number = context.RequestHeaders.GetValue(ExportContext.OutputHeader) ?? "0";
                    var read =
                        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                        && outputs.TryGetValue(index, out var found)
                            ? found
                            : throw EngineException.NotFound($"the client expects no output {number}");
                    await using var archive = ArchivePipe.Open(to => MessageStreams.ReceiveAsync(requests, to, context.CancellationToken));
                    await read(archive);
                    return true;
                }))
            .Build();
}
