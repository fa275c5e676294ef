using System.Text;
using Swarm.Model;

namespace Swarm.Cli.Sessions;

/// <summary>Passes text on to a terminal with spaces for its control characters, except for line feeds and tabs.</summary>
/// <param name="masksPasswords">Also masks passwords in URLs, as far as a URL is written in one call.</param>
internal sealed class PrintableWriter(TextWriter output, bool masksPasswords = false) : TextWriter
{
    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => output.Write(Printable(value));

    /// <summary>Writes a line in one call, so that the lines of several threads do not mix.</summary>
    public override void WriteLine(string? value) => output.WriteLine(Printable(value));

    public override Task WriteAsync(string? value) => output.WriteAsync(Printable(value));

    public override Task WriteLineAsync(string? value) => output.WriteLineAsync(Printable(value));

    public override void Flush() => output.Flush();

    public override Task FlushAsync() => output.FlushAsync();

    public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

    private string Printable(string? text)
    {
        var lines = TerminalText.PrintableLines(text ?? "");
        return masksPasswords ? UrlPasswords.Mask(lines) : lines;
    }
}
