namespace Swarm.Cli.Overview;

/// <summary>`swarm top`. With a container, it is docker's command.</summary>
internal static class OverviewCommand
{
    internal static Command Around(Command containerTop) =>
        new(
            $"[{containerTop.Usage}]",
            "Show the load of the cluster, or the processes of a container",
            containerTop.Flags,
            ArgumentCount.AtLeast(0),
            call => call.Arguments.Count > 0 ? containerTop.Run(call) : RunAsync(call)
        )
        {
            Description =
                "Show the nodes, services and tasks of the cluster with their load: live on a terminal, otherwise once. "
                + "With a container, show its processes",
        };

    private static async Task<int> RunAsync(Invocation call)
    {
        var session = call.Session;
        if (session.Streams.OutputTerminal is { } terminal)
        {
            await new LiveOverview(session, terminal).RunAsync(call.Cancellation);
            return 0;
        }

        var cluster = await session.Engine.OverviewAsync(call.Cancellation);
        await session.Out.WriteLineAsync(OverviewText.Summary(cluster) + "\n");
        foreach (var line in OverviewText.Tables(cluster, OverviewOrder.Name))
        {
            await session.Out.WriteLineAsync(line.Text);
        }

        return 0;
    }
}
