namespace Swarm.Cli.Containers;

internal static class TopCommand
{
    /// <summary>Minimum column width.</summary>
    private const int LeastWidth = 20;

    public static Command Create() =>
        new(
            "CONTAINER [ps OPTIONS]",
            "Show the processes of a container",
            new FlagSet { StopsAtFirstArgument = true },
            ArgumentCount.AtLeast(1),
            async call =>
            {
                var options = string.Join(' ', call.Arguments.Skip(1));
                var name = call.Arguments[0];
                var top = await call.Session.Engine.ContainerProcessesAsync(name, options.Length > 0 ? options : null, call.Cancellation);
                foreach (var row in (top.Processes ?? []).Prepend(top.Titles))
                {
                    var columns = row.SkipLast(1).Select(cell => cell.PadRight(Math.Max(LeastWidth, cell.Length + 1)));
                    await call.Session.Out.WriteLineAsync(string.Concat(columns) + row.LastOrDefault());
                }

                return 0;
            }
        );
}
