using System.Text;
using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>Standard input, output and error, as bytes.</summary>
/// <param name="InputTerminal">Descriptor of stdin if it is a terminal.</param>
/// <param name="OutputTerminal">Descriptor of stdout if it is a terminal.</param>
public sealed record StandardStreams(Stream Input, Stream Output, Stream Error, int? InputTerminal = null, int? OutputTerminal = null)
{
    /// <summary>Width used without a terminal or if its width is unknown.</summary>
    private const int DefaultColumns = 80;

    /// <summary>A stream that the parent has closed is an empty input, or an output that discards.</summary>
    public static StandardStreams OfProcess() =>
        new(
            FileDescriptors.IsInherited(0) ? new DescriptorStream(0) : Stream.Null,
            FileDescriptors.IsInherited(1) ? new DescriptorStream(1) : Stream.Null,
            FileDescriptors.IsInherited(2) ? new DescriptorStream(2) : Stream.Null,
            Terminal.SizeOf(0) is null ? null : 0,
            Terminal.SizeOf(1) is null ? null : 1
        );

    /// <summary>Does for <see cref="Console"/> what <see cref="OfProcess"/> does with closed outputs.</summary>
    public static void DiscardClosedConsole()
    {
        if (!FileDescriptors.IsInherited(1))
        {
            Console.SetOut(TextWriter.Null);
        }

        if (!FileDescriptors.IsInherited(2))
        {
            Console.SetError(TextWriter.Null);
        }
    }

    /// <summary>The width of this process's standard output.</summary>
    public static int ColumnsOfProcess => ColumnsOf(1);

    public bool IsTerminal => OutputTerminal is not null;

    public int Columns => OutputTerminal is { } terminal ? ColumnsOf(terminal) : DefaultColumns;

    /// <summary>Reads a line without buffering the bytes after it. Returns `null` at the end of the input.</summary>
    public async Task<string?> ReadLineAsync(CancellationToken cancellation)
    {
        var line = new List<byte>();
        var one = new byte[1];
        while (await Input.ReadAsync(one, cancellation) == 1)
        {
            if (one[0] == '\n')
            {
                return Text(line);
            }

            line.Add(one[0]);
        }

        return line.Count > 0 ? Text(line) : null;
    }

    private static int ColumnsOf(int terminal) => Terminal.SizeOf(terminal) is { Columns: > 0 and var columns } ? columns : DefaultColumns;

    private static string Text(List<byte> line) => Encoding.UTF8.GetString([.. line]).TrimEnd('\r');
}
