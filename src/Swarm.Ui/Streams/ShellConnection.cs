using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Net.WebSockets;
using System.Text;
using Swarm.Api.Http;
using Swarm.Model;

namespace Swarm.Ui.Streams;

/// <summary>
/// The terminal in a browser, as a stream. Binary messages carry its keys and its output. Its text messages are "size ROWS COLUMNS", and
/// "shown" for each message that it has drawn. A browser buffers without limit, so the output waits for those.
/// </summary>
internal sealed class ShellConnection(WebSocket socket) : ConnectionStream
{
    private const int MaxUnshown = 4,
        MessageSize = 16 * 1024,
        MaxBacklog = 1024 * 1024,
        Flood = 256 * 1024;

    /// <summary>A program may read no keys until its output is shown, so a long paste must not hold up the "shown" behind it.</summary>
    private const int MaxPaste = 16 * 1024 * 1024;

    private const byte CtrlC = 3,
        Enter = 13;

    private readonly SemaphoreSlim _window = new(MaxUnshown);
    private readonly Pipe _keys = new(new PipeOptions(pauseWriterThreshold: MaxPaste, resumeWriterThreshold: MaxPaste / 2));
    private readonly Pipe _output = new(new PipeOptions(pauseWriterThreshold: MaxBacklog, resumeWriterThreshold: MaxBacklog / 2));

    /// <summary>Whether the user has pressed Ctrl-C, and has not entered a line since.</summary>
    private volatile bool _isInterrupted;

    /// <summary>Receives messages until the browser has left.</summary>
    internal async Task ReceiveAsync(Action<int, int> resize, CancellationToken cancellation)
    {
        var buffer = new byte[MessageSize];
        while (await socket.ReceiveAsync(buffer, cancellation) is { MessageType: not WebSocketMessageType.Close } message)
        {
            var bytes = buffer.AsMemory(0, message.Count);
            if (message.MessageType == WebSocketMessageType.Text)
            {
                Obey(Encoding.UTF8.GetString(bytes.Span), resize);
                continue;
            }

            _isInterrupted = bytes.Span.Contains(CtrlC) || (_isInterrupted && !bytes.Span.Contains(Enter));
            await _keys.Writer.WriteAsync(bytes, cancellation);
        }
    }

    /// <summary>Sends the output up to <see cref="EndAsync"/>, and then closes the connection.</summary>
    internal async Task SendAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _window.WaitAsync(cancellation);
            var waiting = (await _output.Reader.ReadAsync(cancellation)).Buffer;
            if (waiting.IsEmpty)
            {
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellation);
                return;
            }

            // On Ctrl-C a terminal discards the output that waits. Megabytes of it may be on their way from the node.
            var skips = _isInterrupted && waiting.Length > Flood;
            var next = skips ? waiting.Slice(waiting.Length - MessageSize) : waiting.Slice(0, Math.Min(MessageSize, waiting.Length));
            await socket.SendAsync(next.ToArray(), WebSocketMessageType.Binary, endOfMessage: true, cancellation);
            _output.Reader.AdvanceTo(next.End);
        }
    }

    /// <summary>Ends the output with a line of its own.</summary>
    internal async Task EndAsync(string line, CancellationToken cancellation)
    {
        await WriteAsync(Encoding.UTF8.GetBytes($"\r\n[{TerminalText.Printable(line)}]\r\n"), cancellation);
        await _output.Writer.CompleteAsync();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var waiting = (await _keys.Reader.ReadAsync(cancellationToken)).Buffer;
        var taken = waiting.Slice(0, Math.Min(buffer.Length, waiting.Length));
        var count = (int)taken.Length;
        taken.CopyTo(buffer.Span);
        _keys.Reader.AdvanceTo(taken.End);
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await _output.Writer.WriteAsync(buffer, cancellationToken);

    private void Obey(string message, Action<int, int> resize)
    {
        switch (message.Split(' '))
        {
            case ["shown"]:
                _window.Release();
                break;
            case ["size", var high, var wide] when CountOf(high) is { } rows && CountOf(wide) is { } columns:
                resize(rows, columns);
                break;
            default:
                throw new WebSocketException(WebSocketError.InvalidMessageType, "the terminal has sent an unknown message");
        }
    }

    private static int? CountOf(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;
}
