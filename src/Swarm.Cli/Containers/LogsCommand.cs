using Swarm.Api.Client;

namespace Swarm.Cli.Containers;

internal static class LogsCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var details = flags.Switch("details", null, "Show the extra attributes of the log driver");
        var follow = flags.Switch("follow", 'f', "Go on with new output");
        var since = flags.Text("since", null, "Show logs since a time such as 2024-01-02T13:23:37Z, or 42m ago");
        var until = flags.Text("until", null, "Show logs before a time such as 2024-01-02T13:23:37Z, or 42m ago");
        var tail = flags.Text("tail", 'n', "Number of lines from the end", "all");
        var timestamps = flags.Switch("timestamps", 't', "Show the time of each line");
        return new Command("CONTAINER", "Show the output of a container", flags, ArgumentCount.Exactly(1), async call =>
        {
            var session = call.Session;
            var container = await session.Engine.ContainerAsync(call.Arguments[0], call.Cancellation);
            var query = new QueryString()
                .Add("stdout", true)
                .Add("stderr", true)
                .Add("details", details.Value)
                .Add("follow", follow.Value)
                .Add("timestamps", timestamps.Value)
                .Add("tail", tail.Value)
                .Add("since", Times.Parse("since", since.Value, session.Time))
                .Add("until", Times.Parse("until", until.Value, session.Time));
            using var response = await session.Engine.RequestAsync(
                HttpMethod.Get,
                $"/containers/{container.Id}/logs{query}",
                call.Cancellation
            );
            await using var stream = await response.Content.ReadAsStreamAsync(call.Cancellation);
            await ContainerOutput.CopyAsync(stream, !container.Config.Tty, session.Streams, call.Cancellation);
            return 0;
        });
    }
}
