using System.Net;
using Swarm.Cli.Containers;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Builds;

/// <summary>A request body that shows how much of it was sent, in the format of docker's client.</summary>
internal sealed class UploadProgress : HttpContent
{
    private const int Interval = 512 * 1024;

    private readonly HttpContent _content;
    private readonly TextWriter _log;
    private readonly bool _isTerminal;

    /// <param name="isTerminal">Whether to show the size while it grows, not only at the end.</param>
    public UploadProgress(HttpContent content, TextWriter log, bool isTerminal)
    {
        (_content, _log, _isTerminal) = (content, log, isTerminal);
        Headers.ContentType = content.Headers.ContentType;
    }

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        var next = (long)Interval;
        await using var counted = new CountingStream(stream)
        {
            OnCount = sent =>
            {
                if (_isTerminal && sent >= next)
                {
                    next = sent + Interval;
                    _log.Write(Line(sent));
                    _log.Flush();
                }
            },
        };
        await _content.CopyToAsync(counted, context);
        await _log.WriteAsync(Line(counted.Count) + "\r\n");
        await _log.FlushAsync();
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    protected override void Dispose(bool disposing)
    {
        _content.Dispose();
        base.Dispose(disposing);
    }

    private static string Line(long sent) => $"Sending build context to Docker daemon {HumanUnits.PreciseSize(sent), 8}\r";
}
