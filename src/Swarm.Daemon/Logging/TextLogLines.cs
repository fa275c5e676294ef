using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon.Logging;

/// <summary>
/// Formats the daemon's log as .NET's simple formatter does, but without control characters. Messages quote the errors of tasks and
/// the names of nodes, and the log is read in terminals.
/// </summary>
internal sealed class TextLogLines(TimeProvider time) : ConsoleFormatter(FormatterName)
{
    internal const string FormatterName = "swarm-text";

    public override void Write<TState>(in LogEntry<TState> entry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var now = time.GetUtcNow().ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        var message = entry.Formatter(entry.State, entry.Exception);
        if (entry.Exception is { } failure)
        {
            message += $": {FailureText.Of(failure, entry.LogLevel)}";
        }

        message = TerminalText.Printable(UrlPasswords.Mask(message));
        textWriter.WriteLine($"{now} {NameOf(entry.LogLevel)}: {entry.Category}[{entry.EventId.Id}] {message}");
    }

    private static string NameOf(LogLevel level) =>
        level switch
        {
            LogLevel.Critical => "crit",
            LogLevel.Error => "fail",
            LogLevel.Warning => "warn",
            LogLevel.Information => "info",
            LogLevel.Debug => "dbug",
            _ => "trce",
        };
}
