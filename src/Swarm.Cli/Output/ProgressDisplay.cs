using Swarm.Api.Images;
using Swarm.Contracts.Values;
using Swarm.Model;

namespace Swarm.Cli.Output;

/// <summary>
/// Shows the progress of a pull, push, load or build. A terminal has one line for each layer, which is redrawn. A pipe
/// only gets completed steps.
/// </summary>
/// <param name="columns">Width of the terminal, or `null` if the output is not one.</param>
internal sealed class ProgressDisplay(TextWriter output, int? columns)
{
    private const int BarWidth = 50,
        LeastColumnsForBar = 110;

    /// <summary>IDs of the layers that have a line, from top to bottom.</summary>
    private readonly List<string> _layers = [];

    /// <summary>Shows a stream of messages to its end.</summary>
    /// <param name="onResult">Receives the results that some messages carry, such as the digest of a push.</param>
    /// <exception cref="CommandException">The engine reports a failure.</exception>
    public async Task ShowAsync(IAsyncEnumerable<ProgressLine> messages, Action<ProgressAux>? onResult = null)
    {
        await foreach (var message in messages)
        {
            if ((message.Error ?? message.ErrorDetail?.Message) is { } error)
            {
                throw new CommandException(error, message.ErrorDetail?.Code is > 0 and < 256 and var code ? code : 1);
            }

            if (message.Aux is { } result)
            {
                onResult?.Invoke(result);
                continue;
            }

            await ShowAsync(message);
        }
    }

    private async Task ShowAsync(ProgressLine message)
    {
        // Registries and archives choose parts of both texts.
        var (id, status) = (TerminalText.Printable(message.Id ?? ""), TerminalText.PrintableLines(message.Status ?? ""));
        var bar = Bar(message.Detail?.Current ?? 0, message.Detail?.Total ?? 0, columns);
        if (message.Stream is { Length: > 0 } text)
        {
            _layers.Clear();
            await output.WriteAsync(text);
        }
        else if (columns is null)
        {
            if (bar.Length == 0)
            {
                await output.WriteLineAsync(id.Length > 0 ? $"{id}: {status}" : status);
            }
        }
        else if (id.Length == 0 || message.Detail is null)
        {
            _layers.Clear();
            await output.WriteLineAsync(id.Length > 0 ? $"{id}: {status}" : status);
        }
        else
        {
            await RedrawAsync(id, $"{id}: {status} {bar}".TrimEnd());
        }

        await output.FlushAsync();
    }

    private async Task RedrawAsync(string id, string line)
    {
        var at = _layers.IndexOf(id);
        if (at < 0)
        {
            _layers.Add(id);
            await output.WriteAsync("\n");
            at = _layers.Count - 1;
        }

        // Up to the layer's line, clear it, write it, and back down.
        var up = _layers.Count - at;
        await output.WriteAsync($"\e[{up}A\e[2K\r{line}\r\e[{up}B");
    }

    internal static string Bar(long current, long total, int? columns)
    {
        if (current <= 0 && total <= 0)
        {
            return "";
        }

        if (total <= 0)
        {
            return HumanUnits.Size(current);
        }

        var done = (int)(Math.Min(current, total) * BarWidth / total);
        var bar = columns > LeastColumnsForBar ? $"[{new string('=', done)}>{new string(' ', BarWidth - done)}] " : "";
        return $"{bar}{HumanUnits.Size(current)}/{HumanUnits.Size(total)}";
    }
}
