namespace Swarm.Cli.Output;

/// <summary>Shows how much of an upload has been sent. A terminal gets a bar, and a pipe a line now and then.</summary>
/// <param name="columns">Width of the terminal, or `null` if the output is not one.</param>
internal sealed class UploadBar(TextWriter output, int? columns, TimeProvider time)
{
    private readonly TimeSpan _interval = TimeSpan.FromSeconds(columns is null ? 10 : 0.1);
    private (string? Name, long At, bool IsDrawn) _last;

    public void Show(string name, long sent, long total)
    {
        if (name != _last.Name)
        {
            _last = (name, time.GetTimestamp(), IsDrawn: false);
        }

        var isDone = sent >= total;
        if (isDone ? !_last.IsDrawn : time.GetElapsedTime(_last.At) < _interval)
        {
            return;
        }

        var bar = ProgressDisplay.Bar(Math.Min(sent, total), total, columns);
        output.Write(columns is null ? bar : $"\e[2K\r{bar}");
        output.Write(isDone || columns is null ? "\n" : "");
        output.Flush();
        _last = (name, time.GetTimestamp(), IsDrawn: !isDone);
    }
}
