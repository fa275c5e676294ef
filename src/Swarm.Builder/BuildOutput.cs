using System.Threading.Channels;

namespace Swarm.Builder;

/// <summary>
/// Output of one stage. Stages run in parallel, but their output is emitted in sequence. A stage blocks when its buffer
/// is full.
/// </summary>
/// <param name="silent">Discards all output: BuildKit clients get progress of the steps instead.</param>
internal sealed class StageOutput(bool silent)
{
    private const int MaxWaitingLines = 1024;

    private readonly Channel<BuildLine> _lines = Channel.CreateBounded<BuildLine>(
        new BoundedChannelOptions(MaxWaitingLines) { SingleReader = true }
    );

    public ChannelReader<BuildLine> Lines => _lines.Reader;

    public ValueTask WriteTextAsync(string text, CancellationToken cancellation) => WriteAsync(new BuildLine(text), cancellation);

    public ValueTask WriteAsync(BuildLine line, CancellationToken cancellation) =>
        silent ? ValueTask.CompletedTask : _lines.Writer.WriteAsync(line, cancellation);

    /// <summary>Writes progress that may be dropped if the buffer is full.</summary>
    public void TryWrite(BuildLine line) => _ = !silent && _lines.Writer.TryWrite(line);

    public void End() => _lines.Writer.TryComplete();
}
