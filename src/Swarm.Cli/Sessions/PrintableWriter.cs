using System.Text;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Cli.Sessions;

/// <summary>
/// Passes messages on to a terminal with spaces for their control characters, except for line feeds and tabs. Each is flushed,
/// because the command may wait for a long time afterwards.
/// </summary>
/// <param name="masksPasswords">Also masks passwords in URLs, as far as a URL is written in one call.</param>
internal sealed class PrintableWriter(TextWriter output, bool masksPasswords = false) : TextWriter
{
    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value)
    {
        output.Write(Printable(value));
        output.Flush();
    }

    /// <summary>Writes a line in one call, so that the lines of several threads do not mix.</summary>
    public override void WriteLine(string? value) => Write(value + output.NewLine);

    public override async Task WriteAsync(string? value)
    {
        await output.WriteAsync(Printable(value));
        await output.FlushAsync();
    }

    public override Task WriteLineAsync(string? value) => WriteAsync(value + output.NewLine);

    public override void Flush() => output.Flush();

    public override Task FlushAsync() => output.FlushAsync();

    public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

    private string Printable(string? text)
    {
        var lines = TerminalText.PrintableLines(text ?? "");
        return masksPasswords ? UrlPasswords.Mask(lines) : lines;
    }
}
